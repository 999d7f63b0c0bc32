package forget

import (
	"slices"
	"strings"
	"time"

	"holdfast/ledger"
	"holdfast/snapshot/dblog"
)

// recordsStay is how long a record of a log can stay in its bucket. The oldest state of the history has those of that time.
const recordsStay = 4 * 24 * time.Hour

// isNeededBase reports whether the log of a database may still be restored from a snapshot. That takes every record
// since the base was made, so a base is of use for as long as its first records last.
//
// SPEC: Keep rules spare the base of a database's log for as long as the buckets' history lasts, and four days more.
func isNeededBase(tags []string, age time.Duration, terms ledger.Terms) bool {
	if !slices.ContainsFunc(tags, func(tag string) bool { return strings.HasPrefix(tag, dblog.Tag("")) }) {
		return false
	}
	if terms.Expiry.After == 0 { // the history has no end
		return true
	}
	return age <= max(terms.Retention, time.Duration(terms.Expiry.After)*time.Second)+recordsStay
}
