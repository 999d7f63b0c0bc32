package unattended

import "holdfast/internal/unitkind"

// IsTimer reports whether a name is that of a watch's or a drill's timer.
func IsTimer(name string) bool {
	kind := unitkind.Of(name)
	return kind == unitkind.Watch || kind == unitkind.Drill
}
