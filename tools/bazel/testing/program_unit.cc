// A unit of a program that nothing refers to; see linking_test.cc.
extern int g_initialized_units;

namespace {

[[maybe_unused]] const int kUnit = ++g_initialized_units;

}  // namespace
