namespace {
int Find() { return 0; }
}  // namespace
