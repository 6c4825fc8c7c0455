// RetryPolicy: what one attempt means, taken alone. SafeRetry (safe_retry.h)
// combines it with the earlier attempts of the request.
//
// Thread-safe (no state).
#pragma once

#include "core/env/time.h"
#include "proto/client.pb.h"

namespace graphdb::client {

// What an attempt ended with.
struct Attempt {
  v1::ErrorInfo error;        // code 0: the last response came
  bool said_by_node = false;  // the node itself refused; else the road broke
  bool maybe_ran = false;     // the request may have reached a node
};

enum class Next {
  kDone,       // the answer is complete
  kFail,       // final: a retry would say the same
  kAgain,      // no effect: the same request again, here
  kElsewhere,  // no effect: the same request at another node
  kSettle,     // may have run: again with retry = true, at another node
};

// What follows when a node refuses a write for this reason.
Next AfterRefusal(v1::ErrorReason reason);
// `write`: the request may change something.
Next WhatNext(const Attempt& attempt, bool write);

// How long a request is tried again after such a refusal, at most `timeout`. A cluster
// that forms waits for its operator, who is better served by an answer than by silence.
inline constexpr Duration kFormingPatience = Duration::Milliseconds(1'500);
Duration PatienceWith(const Attempt& attempt, Duration timeout);

}  // namespace graphdb::client
