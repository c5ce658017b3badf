/* Settings for jemalloc, which reads this symbol before the MALLOC_CONF environment variable.

   Every flush allocates and frees large blocks. They are cached like small blocks instead of
   being returned to the kernel immediately. Memory that stays unused for half a second is
   returned, so receiving a snapshot takes 30 MiB instead of 120 MiB. A background thread returns
   it even when nothing allocates, so an idle node shrinks back to its initial size. */
const char *malloc_conf =
    "oversize_threshold:0,dirty_decay_ms:500,muzzy_decay_ms:0,background_thread:true";
