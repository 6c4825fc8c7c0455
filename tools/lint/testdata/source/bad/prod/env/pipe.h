namespace {
struct Pipe {};
}  // namespace
