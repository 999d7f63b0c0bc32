package logsetup

import "time"

const day = 24 * time.Hour

// The figures of the estimate. Sizes are before redundancy.
const (
	compression = 3  // of a log and of a base
	leastChange = 50 // a database writes at least this part of its size into the log each day
	nightsShare = 20 // even without changes, a night stores this part of a base again

	recordCost   = 2500 // bytes for each record, besides its content
	idleRecords  = 1440 // a day; one each minute
	busyRecords  = 17280
	logPerRecord = 20_000 // bytes of log for which one record is expected

	daysUntilErased = 10 // after a record has left the bucket's history
	daysInState     = 3  // of log in a monthly or yearly state
)

// Space estimates what the log and its bases take at a site, with redundancy, once the oldest expire.
func (f Facts) Space(site Site) int64 {
	days := int64(site.History/day) + daysUntilErased
	written := max(f.LogPerDay, f.Size/leastChange)
	records := min(max(written/logPerRecord, idleRecords), busyRecords)
	log := (written/compression + records*recordCost) * (days + daysInState*int64(site.States))

	base := f.Size / compression
	night := min(base, base/nightsShare+2*written/compression) // a changed row changes its whole chunk
	return site.WithRedundancy(log + base + days*night)
}
