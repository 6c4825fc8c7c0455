// GraphNames: the labels, relationship types and property keys of the graph, for completion.
//
// Not synchronised.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "prod/cli/shell/completion.h"
#include "prod/client/client.h"

namespace graphdb::cli {

class GraphNames {
 public:
  // `client` should have a short time limit, because the user waits.
  explicit GraphNames(client::Client* client) : client_(client) {}

  // Empty if the cluster does not answer in time. Answers are kept for a minute.
  const std::vector<std::string>& Of(NameKind kind);
  void Forget() { known_.clear(); }

 private:
  struct Known {
    absl::Time until = absl::InfinitePast();
    std::vector<std::string> names;
  };

  client::Client* const client_;
  std::map<NameKind, Known> known_;
};

}  // namespace graphdb::cli
