#include "sim/check/bank.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace graphdb::sim {

MaybeViolation CheckBank(const std::vector<BankRead>& reads, size_t accounts, int64_t total) {
  for (const BankRead& read : reads) {
    const auto bad = [&](absl::string_view what) {
      const std::string expected = absl::StrCat(accounts, " accounts with a total of ", total);
      const std::string observed =
          absl::StrCat("the balances [", absl::StrJoin(read.balances, " "), "]");
      return Violation{"bank",
                       absl::StrCat(OpName(read.client, read.at), " read ", observed, ", but ",
                                    what, "; expected ", expected),
                       {.expected = expected + ", and no negative balance",
                        .observed = absl::StrCat(observed, "; ", what)}};
    };
    if (read.balances.size() != accounts) return bad("an account is missing");
    int64_t sum = 0;
    for (const int64_t balance : read.balances) {
      if (balance < 0) return bad("a balance is negative");
      sum += balance;
    }
    if (sum != total) return bad(absl::StrCat("their total is ", sum));
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
