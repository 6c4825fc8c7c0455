// The advice after a fault, in the terms of the driver or object mapper that sent a transaction.
//
// Pure functions; thread-safe. The results suit Finding::remedy.
#pragma once

#include <set>
#include <string>

#include "sim/serve/client_transaction.h"

namespace graphdb::sim::trial {

// For a transaction that has failed with a transient error, and was not repeated.
std::string RetryRemedy(const ClientTransaction& sent);
// For a command that has failed after the fault of `hit`.
std::string FailedCommandRemedy(const ClientTransaction& hit, bool was_retried);
// For a write that takes effect twice if it is repeated, and then changes `properties` again.
std::string KeyRemedy(const ClientTransaction& sent, const std::set<std::string>& properties);
// For a write that is repeated because another transaction has failed.
std::string OneTransactionRemedy(const ClientTransaction& sent,
                                 const std::set<std::string>& properties);
// For a write whose outcome was unknown, and after which further writes were left out.
std::string WholeOperationRemedy(const ClientTransaction& sent);
// For a write whose outcome was unknown, and which is safe to repeat.
std::string RepeatRemedy(const ClientTransaction& sent);
// For a value that a failed attempt has changed, and that is stored in `properties`.
std::string StateRemedy(const ClientTransaction& sent, const std::set<std::string>& properties);

}  // namespace graphdb::sim::trial
