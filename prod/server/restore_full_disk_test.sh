#!/bin/bash
# Goal: on a disk that fills up at any point, `graphdb restore` exits with status 1 and names the
# cause, and the same command works once there is space. Method: a tmpfs of growing size in a mount
# namespace of the test's own.
set -euo pipefail

graphdb=$1
snapshot=$2
disk=$TEST_TMPDIR/disk
mkdir -p "$disk"

if [[ ${3:-} != inside ]]; then
  if ! unshare -rm mount -t tmpfs tmpfs "$disk" 2>/dev/null; then
    echo "skipped: this machine does not allow a private tmpfs"
    exit 0
  fi
  exec unshare -rm "$0" "$graphdb" "$snapshot" inside
fi

restore() {
  "$graphdb" restore --snapshot "$snapshot" --data-dir "$disk/data" 2>&1
}

# The summary with the counts and the digest. A warning about users precedes it.
expected=$(restore | grep "^restored ") || exit 1
for ((kib = 4; kib <= 256; kib += 4)); do
  mount -t tmpfs -o "size=${kib}k" tmpfs "$disk"
  status=0
  output=$(restore) || status=$?
  if ((status == 0 && kib > 4)); then
    echo "the restore fits into $kib KiB"
    exit 0
  fi
  if ((status != 1)) || [[ $output != *"No space left on device"* ]]; then
    echo "with $kib KiB: exit status $status: $output"
    exit 1
  fi
  mount -o remount,size=16m "$disk"
  if ! output=$(restore) || [[ $output != *"$expected" ]]; then
    echo "the second run after $kib KiB: $output"
    exit 1
  fi
  umount "$disk"
done
echo "the restore never fitted"
exit 1
