"""The benchmark runner. README.md in this folder says how to use and extend it."""
