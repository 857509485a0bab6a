// This target has nothing to import: the linker takes its function in the place of that of `CManual`.
