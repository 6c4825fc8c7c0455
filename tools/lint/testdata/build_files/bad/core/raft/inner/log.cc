// The target names only the log.cc of the folder above.
