"""A disk in memory with a volatile write cache.

A write is readable at once, and durable after the next flush. A power cut keeps a random part of the writes that are not durable.
"""
import mmap
import random
from typing import NamedTuple

# Only written pages use memory. The size leaves io/real/space_reclaimer.h the free space without which it does nothing.
DISK_BYTES = 4 << 30
# The primary superblocks lie below this offset, and the file systems rely on their being written whole.
SUPERBLOCKS_END = 128 << 10
SECTOR_BYTES = 512
BLOCK_BYTES = 4096
WRITE_BYTES_MAX = 128 << 10


class Write(NamedTuple):
    offset: int
    old: bytes
    new: bytes


class Disk:
    def __init__(self) -> None:
        self.content = mmap.mmap(-1, DISK_BYTES, flags=mmap.MAP_PRIVATE)
        self.unflushed: list[Write] = []
        # While the power is off, this list has the writes that were cached at the cut. The disk still accepts later writes, so that
        # the kernel can unmount it, but none of those survives.
        self.cached_at_cut: list[Write] | None = None
        # The disk of a control confirms flushes without performing them, and loses its whole cache.
        self.ignores_flushes = False

    def read(self, offset: int, size: int) -> bytes:
        return self.content[offset:offset + size]

    def write(self, offset: int, data: bytes) -> None:
        self.unflushed.append(Write(offset, self.read(offset, len(data)), data))
        self._store(offset, data)

    def flush(self) -> None:
        if self.cached_at_cut is None and not self.ignores_flushes:
            self.unflushed.clear()

    def power_off(self) -> None:
        self.cached_at_cut = [] if self.ignores_flushes else list(self.unflushed)

    def power_on(self, draw: random.Random) -> bool:
        """Decides which cached writes have survived. Returns whether the cache was torn: some of it survived, and some did not."""
        assert self.cached_at_cut is not None
        for write in reversed(self.unflushed):
            self._store(write.offset, write.old)

        kept_share = draw.choice([0, 0.1, 0.5, 0.9, 0.99, 1])
        atomic_bytes = draw.choice([SECTOR_BYTES, BLOCK_BYTES, WRITE_BYTES_MAX])
        outcomes = set()
        for write in self.cached_at_cut:
            step = max(atomic_bytes, BLOCK_BYTES) if write.offset < SUPERBLOCKS_END else atomic_bytes
            for start in range(0, len(write.new), step):
                is_kept = draw.random() < kept_share
                outcomes.add(is_kept)
                if is_kept:
                    self._store(write.offset + start, write.new[start:start + step])
        self.unflushed.clear()
        self.cached_at_cut = None
        return len(outcomes) == 2

    def _store(self, offset: int, data: bytes) -> None:
        self.content[offset:offset + len(data)] = data
