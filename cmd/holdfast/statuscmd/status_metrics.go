package statuscmd

import (
	"slices"

	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/textfile"
	"holdfast/health"
	"holdfast/internal/concern"
	"holdfast/ledger"
	"holdfast/vault/drillbook"
)

const (
	safeGauge     = "holdfast_status_safe"
	completeGauge = "holdfast_status_news_complete"
)

// writeStatusMetrics writes what a status has found.
func writeStatusMetrics(path string, v statusView) error {
	name, told, blind := v.Name, v.Unread, v.Unchecked[health.PartRequests] != nil
	f, st, labels := textfile.File{}, v.Status, textfile.Label("vault", name)
	setConcerns(f, labels, v.concerns)
	f.Set(safeGauge, "1 if holdfast status reports the vault as safe.", labels, textfile.Bool(v.Verdict().Safe()))
	f.Set(completeGauge, "1 if enough members answered to rule out further requests and deletions.", labels, textfile.Bool(!blind))
	f.Set("holdfast_status_operators_may_fail", "Operators that may fail, whichever they are, before data is lost.", labels, float64(st.Durable()))
	f.Set("holdfast_status_time_seconds", "When the holders were asked.", labels, float64(st.Asked.Unix()))
	if v.Margin.Level != "" {
		f.Set("holdfast_status_backups_stop_after_losses", "After how many more losses backups stop.", labels, float64(v.Margin.BackupsStopAfter))
		f.Set("holdfast_status_data_gone_after_losses", "After how many more losses data is gone.", labels, float64(v.Margin.DataGoneAfter))
	}
	if st.Capacity.Known {
		f.Set("holdfast_status_room_bytes", "Data that this device can still add with full redundancy, after compression.", labels, float64(st.Capacity.Bytes))
	}
	if told != nil && (!blind || announce.AnyOpen(told)) {
		f.SetNews(textfile.Label("source", "status:"+name), told)
	} else {
		f.KeepNews(path)
	}
	f.SetSources("status:"+name, v.Sources, st.Asked)
	setDrillMetrics(f, labels, v.Drills)
	if st.Buckets != nil && !st.Buckets.Blind {
		f.Set("holdfast_status_buckets_alarm", "1 if writes to buckets have no commit after a day, are on too few nodes, or cannot be checked.", labels, textfile.Bool(st.Buckets.Alarm() != ""))
	}
	for _, e := range slices.Backward(v.Ends) { // the earliest of each kind is set last
		f.Set("holdfast_status_end_timestamp_seconds", "The earliest end of a certificate, allowance or grant, if it is within 60 days.",
			labels.With("kind", string(e.Kind)), float64(e.At.Unix()))
	}
	for _, d := range v.Databases {
		if !d.IsEnded && !d.To.IsZero() {
			f.Set("holdfast_status_log_age_seconds", "Age of a database's last second that can be restored. It is absent while the silence is accepted.",
				labels.With("database", d.Name), max(0, v.Now.Sub(d.To).Seconds()))
		}
	}
	for _, s := range v.Jobs {
		f.Set("holdfast_job_alarm", "1 if the job has failed, was missed or cannot be checked.", labels.With("name", s.Name), textfile.Bool(s.Alarm() != ""))
	}
	return f.Write(path)
}

func setConcerns(f textfile.File, labels textfile.Labels, all []concern.Concern) {
	count := map[textfile.Labels]float64{}
	for _, c := range all {
		of := labels.With("kind", string(c.Kind)).With("severity", string(c.Severity))
		count[of]++
		f.Set("holdfast_status_concerns", "Concerns of one kind and severity. A kind that has none is absent.", of, count[of])
	}
}

// setDrillMetrics sets nothing for a vault without drills.
func setDrillMetrics(f textfile.File, labels textfile.Labels, s drillbook.Standing) {
	if len(s.Entries) == 0 {
		return
	}
	var failed, overdue, passed float64
	for _, e := range s.Entries {
		switch {
		case e.Result.Failed():
			failed++
		case e.Overdue(s.Now):
			overdue++
		}
		if e.Result == ledger.DrillPassed {
			passed = max(passed, float64(e.Time/1000))
		}
	}
	f.Set("holdfast_drill_failed", "Drills that failed, and were neither repeated nor dismissed.", labels, failed)
	f.Set("holdfast_drill_overdue", "Scheduled drills that are late.", labels, overdue)
	f.Set("holdfast_drill_last_success_timestamp_seconds", "When the last drill passed; 0 if none stands as passed.", labels, passed)
	if i := slices.IndexFunc(s.Entries, func(e drillbook.Entry) bool { return e.Estimate > 0 && e.Kind.Scope == 0 }); i >= 0 {
		f.Set("holdfast_drill_estimate_seconds", "Estimate for restoring all sources on a new machine.", labels, float64(s.Entries[i].Estimate))
	}
}

// retractSafe sets an earlier run's "safe" and "news_complete" to 0 when a status has failed. The other metrics stay,
// since alerts rest on their age. An empty path names no file.
func retractSafe(a *cli.App, path string) {
	if path == "" {
		return
	}
	if err := textfile.Update(path, func(f textfile.File) bool { return f.Zero(safeGauge, completeGauge) }); err != nil {
		a.Warn("the metrics could not be written: %v", err)
	}
}
