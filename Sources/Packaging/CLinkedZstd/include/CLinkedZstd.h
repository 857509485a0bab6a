// This target has nothing to import: it hands its functions to `CKernels` when the program starts.
