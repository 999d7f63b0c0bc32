package friendrpc

import "time"

// The limits on what either side may send. The Backend enforces MaxVersions, and a client relies on it.
const (
	MaxObject   = 2 << 30   // bytes of a version
	MaxName     = 255       // bytes of a name
	MaxID       = 64        // bytes of a version's ID
	MaxCursor   = 512       // bytes of a place in a listing
	MaxVersions = 2_000_000 // in a space
	PageSize    = 1000      // versions in every page of a listing but the last
)

const (
	maxMessage = 2 << 10   // bytes of any message but a page
	maxPage    = 512 << 10 // bytes
	pieceSize  = 16 << 10  // bytes of content that count as progress
	maxTime    = 1 << 37   // seconds; about the year 6300
)

// Large uploads that share a line all end together. The line would then idle while the next ones are prepared, and a
// crash would lose them all. So a client sends a few at a time, in their order.
const (
	largeUpload = 1 << 20 // bytes
	maxLarge    = 2
)

// The server's limits. A connection holds at most 256 KiB for each stream, and 5 MiB more.
const (
	maxRequests    = 32 // at once on a connection
	maxPages       = 2  // of them that are listings
	maxConnections = 8
	maxPerShare    = 4 // and all that a machine of 128 MiB has room for

	maxStrangers  = 64       // connections that have not shown a right yet
	strangerBytes = 16 << 10 // that each may send
)

const (
	helloLimit   = 30 * time.Second // for the handshake and the hello
	dialLimit    = 8 * time.Second  // bears a round trip of five seconds
	callEvery    = 3 * time.Second
	callWait     = 15 * time.Second
	abandonLimit = 2 * time.Second // for a request to end after its context
	recheckEvery = 2 * time.Second // the right of an open connection

	clientSilence = 2 * time.Minute  // without progress while a request waits
	serverSilence = 10 * time.Minute // without progress
	idleAfter     = time.Minute      // then a connection yields to a new one
)
