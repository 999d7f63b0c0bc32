package node

import (
	"slices"

	"holdfast/node/backupwatch"
	"holdfast/placement/margin"
)

// What a node of a closed network says of each participant's backups. A participant's vaults share its series.

type setter = func(value float64, labels ...string)

// participantGauge has the labels participant and fingerprint before its own.
func participantGauge(name, help string, read func(p backupwatch.Participant, set setter), labels ...string) gauge {
	return newGauge(name, help, func(s Status, set setter) {
		if s.Backups == nil {
			return
		}
		for _, p := range s.Backups.Participants {
			read(p, func(value float64, own ...string) { set(value, append([]string{p.Name, p.Fingerprint}, own...)...) })
		}
	}, append([]string{"participant", "fingerprint"}, labels...)...)
}

func participantMargin(name, help string, pick func(margin.Margin) int) gauge {
	return participantGauge(name, help+": the minimum over a participant's vaults of which this node is a member.", func(p backupwatch.Participant, set setter) {
		var all []int
		for _, v := range p.Vaults {
			if v.Margin != nil && !v.Evicted {
				all = append(all, pick(v.Margin.Margin))
			}
		}
		if len(all) > 0 {
			set(float64(slices.Min(all)))
		}
	})
}

func participantGauges() []gauge {
	return []gauge{
		participantGauge("holdfast_participant_backup_state", "1 for the state of a participant's backups.", func(p backupwatch.Participant, set setter) {
			for _, state := range backupwatch.States() {
				set(truth(state == p.State), string(state))
			}
		}, "state"),
		participantGauge("holdfast_participant_last_backup_timestamp_seconds", "Time of a participant's newest backup or commit; absent if this node has seen none.", func(p backupwatch.Participant, set setter) {
			if !p.LastBackup.IsZero() {
				set(float64(p.LastBackup.Unix()))
			}
		}),
		participantGauge("holdfast_participant_stored_bytes", "Bytes of a participant's vaults on this node.", func(p backupwatch.Participant, set setter) {
			var bytes int64
			for _, v := range p.Vaults {
				bytes += v.Bytes
			}
			set(float64(bytes))
		}),
		participantMargin("holdfast_participant_backups_stop_after_losses", "After how many more losses backups stop", func(m margin.Margin) int { return m.BackupsStopAfter }),
		participantMargin("holdfast_participant_data_gone_after_losses", "After how many more losses data is gone", func(m margin.Margin) int { return m.DataGoneAfter }),
	}
}
