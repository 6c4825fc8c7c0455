#include "sim/procedures/drills/part_trial.h"

#include <algorithm>

#include "absl/strings/escaping.h"

namespace graphdb::sim {

SingleFailure::SingleFailure(Random& rng, uint64_t calls_max, absl::Status error)
    : calls_before_(rng.Below(std::max<uint64_t>(calls_max >> rng.Below(3), 1))),
      error_(std::move(error)) {}

absl::Status SingleFailure::Next() {
  if (calls_before_-- != 0) return absl::OkStatus();
  struck_ = true;
  return error_;
}

bool PartTrial::Fail(Violation violation) {
  constexpr size_t kInputBytesShown = 1500;
  if (violation_) return false;
  if (!input_.empty()) {
    absl::StrAppend(&violation.message,
                    "\n    input: ", absl::CHexEscape(input_.substr(0, kInputBytesShown)));
  }
  violation_ = std::move(violation);
  return false;
}

bool PartTrial::Expect(bool holds, absl::string_view complaint) {
  return holds || Fail({oracle_, std::string(complaint)});
}

bool PartTrial::ExpectEqual(absl::string_view subject, const absl::AlphaNum& expected,
                            const absl::AlphaNum& observed) {
  return expected.Piece() == observed.Piece() ||
         Fail(Mismatch(oracle_, subject, expected, observed));
}

bool PartTrial::ExpectCode(absl::string_view subject, absl::StatusCode code,
                           const absl::Status& status) {
  return status.code() == code ||
         Fail(Mismatch(oracle_, subject, absl::StatusCodeToString(code), status.ToString()));
}

std::string PartTrial::Damaged(std::string bytes, absl::string_view alphabet) {
  const char added = alphabet[rng_.Below(alphabet.size())];
  const size_t at = rng_.Below(bytes.size() + 1);
  const uint64_t dice = at == bytes.size() ? 0 : rng_.Below(8);
  if (dice < 2) bytes.insert(at, 1, added);
  if (dice == 2 || dice == 3) bytes[at] = added;
  if (dice == 4) bytes[at] = static_cast<char>(bytes[at] ^ (1 << rng_.Below(8)));
  if (dice == 5 || dice == 6) bytes.erase(at, 1);
  if (dice == 7) bytes.resize(at);
  return bytes;
}

}  // namespace graphdb::sim
