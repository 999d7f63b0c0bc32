package retention

// keepSameTime keeps the imports that have the time of one that stays. They are versions of one backup, such as
// an intact one and what restic's repair has left of it, and their order says nothing about their worth.
func keepSameTime(all []Decision) {
	kept := map[int64]bool{}
	for _, d := range all {
		if d.Imported && !d.Partial && d.Stays() {
			kept[d.Time.UnixNano()] = true
		}
	}
	for i := range all {
		if d := &all[i]; d.Imported && !d.Partial && !d.Stays() && kept[d.Time.UnixNano()] {
			d.because("has the time of one that stays")
		}
	}
}
