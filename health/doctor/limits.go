package doctor

// CacheRoom is the free space below which a cache is cramped.
const CacheRoom = 1 << 30
