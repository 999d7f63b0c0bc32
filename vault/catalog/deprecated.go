package catalog

import "holdfast/vault/snapshot"

// Told returns those of a source's open losses that raise an alarm.
//
// Deprecated: all of them do.
func Told(open []snapshot.Loss) []snapshot.Loss { return open }
