// One HTTP request to an S3 server or a token service (STS). Redirections are not followed.
//
// Thread-safe. SendAwsRequest blocks.
#pragma once

#include <atomic>
#include <boost/property_tree/ptree.hpp>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "prod/backup/secret_files.h"

namespace graphdb::backup {

using Xml = boost::property_tree::ptree;

struct AwsRequest {
  const char* server;        // for messages
  const char* endpoint_key;  // the config key with its address
  const char* method;
  std::string url;
  std::vector<std::string> headers;
  const std::string* content = nullptr;
  std::vector<std::string> secrets = {};  // no error shows them, even if the server repeats them
  const S3Credentials* signer = nullptr;  // if set, the request is signed for S3 in `region`
  std::string region = {};
};

// Returns the body of a successful response. An error that may pass is marked as transient
// (retries.h). `ca_file` may be empty. The call ends soon after `stopping` has become true.
absl::StatusOr<std::string> SendAwsRequest(const AwsRequest& request, const std::string& ca_file,
                                           const std::atomic<bool>& stopping);

// Whether that error of SendAwsRequest says that temporary credentials are no longer valid.
bool SaysTokenIsStale(const absl::Status& status);

// Empty if the text is not the kind of XML that these services send.
Xml ParseXml(const std::string& text);

// Escapes all but the unreserved characters, as signatures require.
std::string QueryEscaped(const std::string& text);

}  // namespace graphdb::backup
