package doctor

import (
	"time"

	"holdfast/ledger"
	"holdfast/vault/devices"
)

// CacheRoom is the free space below which a cache is cramped.
const CacheRoom = 1 << 30

// notice is time enough to fetch the kit and renew a grant.
const notice = 30 * 24 * time.Hour

// EndsSoon reports whether a grant ends within 30 days.
//
// Deprecated: holdfast warns earlier, by ledger.NoticeDue.
func EndsSoon(g ledger.Grant, now time.Time) bool {
	return g.Expires != 0 && ledger.Time(g.Expires).Sub(now) < notice
}

// NearlyFull reports whether less than a tenth is left of the space that a device can use.
//
// Deprecated: free space at some nodes is of no use while others are full. Use status.Capacity.
func NearlyFull(u devices.DeviceUse) bool { return u.Bound < u.Used/9 }
