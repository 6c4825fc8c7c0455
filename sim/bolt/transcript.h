// The bytes that a driver sends on one Bolt connection, and those that it receives.
//
// Plain values.
#pragma once

#include <string>
#include <vector>

namespace graphdb::sim {

struct BoltDialogue {
  std::string handshake;
  std::vector<std::string> messages;  // without their chunk headers
  bool repeats_pulls = false;         // a message is sent again while its answer has `has_more`
};

struct BoltTranscript {
  std::string version;  // the answer to the handshake
  std::vector<std::string> answers;
  bool broken = false;  // the connection ended before the last message was answered
};

}  // namespace graphdb::sim
