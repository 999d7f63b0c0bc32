package web

import (
	"context"
	"net/url"
	"slices"
	"time"

	"holdfast/bucket/roots"
	"holdfast/health/lossalarm"
	"holdfast/web/overview"
)

// suddenLossOf finds the loss that a concern is about.
func suddenLossOf(f overview.Facts, key string) (overview.SuddenLoss, bool) {
	i := slices.IndexFunc(f.Losses, func(l overview.SuddenLoss) bool { return l.Key == key })
	if i < 0 {
		return overview.SuddenLoss{}, false
	}
	return f.Losses[i], true
}

func lossText(l overview.SuddenLoss) phrase {
	place := say("source_name", "host", l.Host, "paths", l.Paths)
	if l.Bucket == roots.Bucket {
		place = say("sudden_pins")
	} else if l.Bucket != "" {
		place = say("sudden_bucket", "name", l.Bucket)
	}
	return say("sudden_loss", "place", place)
}

func lossRowsOf(v *vaultState, f overview.Facts, c overview.Concern) []concern {
	l, ok := suddenLossOf(f, c.Key)
	if !ok {
		return nil
	}
	row := concern{Tone: bad, Text: lossText(l), Next: say("sudden_gone"), Buttons: []link{v.button("accept-loss", "loss", l.Key, "id", l.ID)}}
	if l.OldVault != "" {
		row.Next = say("sudden_in_old_vault", "name", l.OldVault)
	}
	if l.Database != "" { // a log is never rewound
		row.Text, row.Next = say("sudden_log", "name", l.Database), say("sudden_log_next")
		return []concern{row}
	}
	if l.Before.IsZero() {
		return []concern{row}
	}
	switch {
	case l.Rewritten:
		row.Next = say("sudden_rewritten", "time", l.Before)
	case l.Kept:
		row.Next = say("sudden_kept", "time", l.Before)
	default:
		row.Next = say("sudden_expires", "time", l.Before)
	}
	back := v.wholeRestoreURL(l.Snapshot)
	if l.OnlyMissing {
		back = v.doURL("rewind", "bucket", l.Bucket, "to", l.Before.Format(time.RFC3339), "missing", "yes")
	} else if l.Bucket != "" {
		back = v.doURL("rewind", "bucket", l.Bucket, "to", l.Before.Format(time.RFC3339))
	}
	if l.Bucket == "" {
		row.Buttons = append(machineButtons(v, f, l.Host), row.Buttons...)
	}
	row.Buttons = append([]link{{URL: back, Text: say("sudden_back")}}, row.Buttons...)
	return []concern{row}
}

func lossForm(o *order) form {
	return factsForm(o, func(f overview.Facts) form {
		l, ok := suddenLossOf(f, o.get("loss"))
		if !ok {
			return obstacle(say("sudden_none"))
		}
		why := input{Kind: inputOne, Name: "why", Label: say("sudden_why"), About: lossText(l)}
		for _, answer := range []string{"restored", "intended", "always"} {
			why.Options = append(why.Options, option{Value: answer, Label: say("sudden_" + answer), About: say("sudden_" + answer + "_about")})
		}
		return form{Fields: []input{why}}
	})
}

func acceptLoss(_ context.Context, o *order) (report, error) {
	l, ok := suddenLossOf(o.know(o.Vault).Facts, o.get("loss"))
	if !ok {
		return refuse(say("sudden_none"))
	}
	if id := o.get("id"); id != "" && id != l.ID {
		return refuse(say("sudden_grown"))
	}
	args := []string{"loss", "accept", l.Newest}
	if l.Bucket != "" {
		args = append(args[:2], lossalarm.BucketFlag(l.Bucket)...)
	}
	args = append(args, "--only", l.ID)
	if why := o.get("why"); why != "intended" { // the form has checked it
		args = append(args, "--"+why)
	}
	heard, err := o.run(args...)
	if err != nil {
		return o.failed(heard, err)
	}
	points := []phrase{lossText(l)}
	if l.Change.Routine() > 0 && o.get("why") == "intended" {
		points = append(points, say("sudden_taught"))
	}
	return report{concern: concern{Tone: sound, Text: say("sudden_done"), Next: say("sudden_done_next")}, Points: points}, nil
}

// wholeRestoreURL leads to all of a snapshot. An alarm names only the folders that had enough old files to raise it,
// and the same attack may have taken the others.
func (v *vaultState) wholeRestoreURL(id string) string {
	return v.url + "/restore?" + url.Values{"snapshot": {id}, "path": {"/"}}.Encode()
}
