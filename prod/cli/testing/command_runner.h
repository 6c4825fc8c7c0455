// CommandRunner: runs command lines in the test's process against a fake node.
//
//   CommandRunner cli(AddQueryCommands);
//   cli.node.responses = {...};
//   EXPECT_EQ(cli.Run({"query", "RETURN 1"}), kOk);
//   EXPECT_EQ(cli.out, "...");
//
// Not synchronised.
#pragma once

#include <functional>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "prod/cli/command_line.h"
#include "prod/cli/invocation.h"

namespace graphdb::cli {

// Answers every request with `responses` and then `error`.
struct FakeNode {
  std::vector<v1::ClientResponse> responses;
  v1::ErrorInfo error;
  // Runs before each answer and may change it.
  std::function<void()> meanwhile;
  v1::ClientRequest last_request;
  std::string last_address;
};

class CommandRunner {
 public:
  explicit CommandRunner(void (*add_commands)(CommandSet*)) : add_commands_(add_commands) {}

  ExitCode Run(const std::vector<std::string>& args) {
    CommandSet commands;
    add_commands_(&commands);
    std::ostringstream out_stream;
    std::ostringstream err_stream;
    const ParsedCommandLine parsed = ParseCommandLine(commands, args, out_stream, err_stream);
    Invocation call(parsed.flags, out_stream, err_stream,
                    [this](const auto&) { return std::make_unique<FakeTransport>(&node); });
    const ExitCode code = parsed.command == nullptr ? parsed.code : parsed.command->run(call);
    out = out_stream.str();
    err = err_stream.str();
    return code;
  }

  FakeNode node;
  // The output of the last Run.
  std::string out;
  std::string err;

 private:
  class FakeTransport : public client::Transport {
   public:
    explicit FakeTransport(FakeNode* node) : node_(node) {}
    client::Attempt Call(const std::string& address, const v1::ClientRequest& request, Duration,
                         OnResponse on_response) override {
      node_->last_request = request;
      node_->last_address = address;
      if (node_->meanwhile) node_->meanwhile();
      for (const v1::ClientResponse& response : node_->responses) {
        if (!on_response(response)) return {};
      }
      return {.error = node_->error, .said_by_node = true};
    }

   private:
    FakeNode* const node_;
  };

  void (*const add_commands_)(CommandSet*);
};

}  // namespace graphdb::cli
