#include "core/cluster/live/checked_page.h"

#include <utility>

#include "core/base/status_macros.h"
#include "core/cluster/control/copy_check.h"
#include "core/cluster/live/side_changes.h"
#include "core/shard/index/version_reader.h"

namespace graphdb::cluster::live {

SideResult ReadCheckedPage(const control::Context& context, v1::ReadCopyPage page) {
  if (!page.has_tally()) co_return co_await ReadCopyPage(context, std::move(page), nullptr);
  control::CopyCheck check(context, control::CopyCheck::Extent::kAllKeys, page.tally());
  v1::ReadRequest read;
  read.set_read_ts(page.timestamp());
  GRAPHDB_CO_RETURN_IF_ERROR(co_await check.Begin(read, page.after().empty()));
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::SideReply reply,
                              co_await ReadCopyPage(context, std::move(page), &check));
  if (reply.done()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool passed, co_await check.Conclude());
    reply.set_done(passed);
    if (!passed) reply.set_after(shard::AllKeysOf(storage::Tag::kRelationship).end);
  }
  *reply.mutable_tally() = check.tally();
  co_return reply;
}

}  // namespace graphdb::cluster::live
