// This target has nothing to import: it hands its table to `CTLS` when the program starts.
