// Creates and examines X.509 certificates. All texts are PEM.
//
// Thread-safe (no state).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace graphdb::security {

struct KeyPair {
  std::string cert_pem;
  std::string key_pem;
};

struct CertificateRequest {
  enum class Use { kAuthority, kNode, kClient };
  Use use = Use::kNode;
  std::string name;                     // the common name
  std::vector<std::string> hosts = {};  // of a node: DNS names and IP addresses
  int days = 0;
};

// Makes a P-256 key. `authority` signs the certificate; for kAuthority it is not used.
absl::StatusOr<KeyPair> CreateCertificate(const CertificateRequest& request,
                                          const KeyPair& authority);

struct CertificateInfo {
  std::string name;  // the common name; may be empty
  int64_t not_before_unix_s = 0;
  int64_t not_after_unix_s = 0;
  bool may_serve = false;  // it is not restricted to clients
};

// Of the first certificate. With `longest_lived`, of the one that expires last, as for a file that
// holds an old and a new CA during a rotation.
std::optional<CertificateInfo> Examine(const std::string& pem, bool longest_lived = false);
// Whether the first certificate is valid for that DNS name or IP address.
bool NamesHost(const std::string& pem, const std::string& host);

}  // namespace graphdb::security
