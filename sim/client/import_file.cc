#include "sim/client/import_file.h"

#include "absl/strings/str_cat.h"
#include "core/migrate/transfer/importer.h"

namespace graphdb::sim {

bool ImportFile(Deployment& deployment, Operator& terminal, const migrate::AdminCall& call,
                const std::string& file) {
  return terminal.Repeat("an import to finish", [&] {
    const auto run = static_cast<uint64_t>(deployment.now().nanoseconds());
    migrate::Importer importer(call, {.run = run});
    snapshot::SnapshotReader reader(&importer);
    absl::Status status = reader.Feed(file);
    if (status.ok()) status = reader.Finish().status();
    if (status.ok() || absl::IsCancelled(importer.cluster_error())) return status.ok();
    return deployment.Fail(Violation{"import",
                                     absl::StrCat("a valid file was refused: ", status.message()),
                                     WithValues("OK", status.ToString())});
  });
}

}  // namespace graphdb::sim
