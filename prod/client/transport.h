// Transport: one attempt of one request at one node. Client decides what follows.
//
// Faults an implementation may show: any loss of request or answer.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "core/client/retry_policy.h"
#include "core/env/time.h"
#include "prod/client/cancellation.h"
#include "proto/client.pb.h"

namespace graphdb::client {

class Transport {
 public:
  // Called for each response as it comes; false: the caller has had enough.
  using OnResponse = absl::FunctionRef<bool(const v1::ClientResponse&)>;

  virtual ~Transport() = default;
  virtual Attempt Call(const std::string& address, const v1::ClientRequest& request,
                       Duration timeout, OnResponse on_response) = 0;
  // As Call, but it ends early if `cancellation`, which may be null, is cancelled. A transport that
  // serves transactions has to implement it, and to allow calls from several threads.
  virtual Attempt CallUnlessCancelled(const std::string& address, const v1::ClientRequest& request,
                                      Duration timeout, OnResponse on_response,
                                      Cancellation* cancellation) {
    return Call(address, request, timeout, on_response);
  }
};

}  // namespace graphdb::client
