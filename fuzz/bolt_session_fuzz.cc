// Any order of messages, responses and congestion: nothing runs before a login, and in the end
// every message has had exactly one answer.
//
// A byte below 128 is the length of a message that follows. Any other is an event.
#include <algorithm>
#include <cstdint>
#include <iterator>

#include "core/bolt/testing/test_host.h"

namespace graphdb::bolt {
namespace {

void Answer(TestHost& host, uint8_t how) {
  if (host.requests().empty()) return;
  const v1::ClientRequest& request = host.requests().front().request;
  v1::ClientResponse response;
  if (how % 4 == 0 && request.has_query()) response.mutable_rows()->add_rows()->add_values();
  if (how % 4 == 0 && request.has_begin()) response.set_transaction_id("t");
  if (response.has_rows() && how % 8 == 0) response.set_statement_kind(v1::STATEMENT_READ);
  response.set_last(response.ByteSizeLong() == 0);
  if (how % 4 == 1) {
    response.mutable_error()->set_code(2);
    response.mutable_error()->set_reason(
        static_cast<v1::ErrorReason>(how / 4 % v1::ErrorReason_ARRAYSIZE));
  }
  host.Answer(response);
}

void Play(absl::string_view input) {
  TestHost host(kVersions[input.size() % std::size(kVersions)]);
  int64_t messages = 0;
  while (!input.empty()) {
    const auto byte = static_cast<uint8_t>(input.front());
    input.remove_prefix(1);
    if (byte < 128) {
      host.Receive(input.substr(0, byte));
      input.remove_prefix(std::min<size_t>(byte, input.size()));
      ++messages;
    } else if (byte >= 254) {
      host.SetCongested(byte == 255);
    } else {
      Answer(host, byte);
    }
  }
  host.SetCongested(false);
  while (!host.requests().empty()) Answer(host, 2);
  if (host.closed()) return;
  const std::string& sent = host.sent();
  GRAPHDB_CHECK_EQ(host.unreleased(), 0u);
  GRAPHDB_CHECK_EQ(std::ssize(sent) - std::count(sent.begin(), sent.end(), 'R'), messages);
}

}  // namespace
}  // namespace graphdb::bolt

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  graphdb::bolt::Play({reinterpret_cast<const char*>(data), size});
  return 0;
}
