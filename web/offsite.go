package web

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/app/messages"
	"holdfast/health"
	"holdfast/internal/remedy"
	"holdfast/offsite/remote"
	"holdfast/placement/holdings"
	"holdfast/web/overview"
)

// copyRows say what each off-site copy survives. Only one that has everything is green.
func copyRows(f overview.Facts) (rows []concern) {
	for _, c := range f.Copies {
		row := concern{Tone: still, Next: say("offsite_unlocked")}
		if !c.LockedUntil.IsZero() {
			row.Next = say("offsite_locked", "date", dayOf(c.LockedUntil))
		}
		switch c.Cover() {
		case holdings.Survives:
			row.Tone, row.Text = sound, say("offsite_survives", "address", c.Place(), "time", c.AsOf)
			if c.Behind {
				row.Tone, row.Text = partly, say("offsite_behind", "address", c.Place(), "time", c.AsOf)
			}
		case holdings.Nearby:
			row.Text, row.Next = say("offsite_nearby", "address", c.Place(), "time", c.AsOf), say("offsite_nearby_next")
		case holdings.NeedsKit:
			row.Text, row.Next = say("offsite_needs_kit", "address", c.Place(), "time", c.AsOf), phrase{}
		case holdings.Incomplete:
			row.Text, row.Next = say("offsite_incomplete", "address", c.Place()), phrase{}
		case holdings.Harmed: // see harmedCopyRows
			continue
		}
		rows = append(rows, row)
	}
	return rows
}

// harmedCopyRows has the copies that cannot be relied on, and have no alarm of their own yet.
func harmedCopyRows(v *vaultState, f overview.Facts) (rows []concern) {
	for _, c := range f.Copies {
		hasAlarm := slices.ContainsFunc(f.Concerns, func(one overview.Concern) bool { return one.Key == c.ID && one.NeedsPerson() })
		if c.Cover() == holdings.Harmed && !hasAlarm {
			rows = append(rows, concern{
				Tone: watch, Text: say("offsite_alarm_gone", "address", c.Place()), Next: say("offsite_alarm_next"), Buttons: []link{v.button("offsite-run")},
			})
		}
	}
	return rows
}

// offsiteRowsOf words the alarm of a copy; nil for any other concern.
func offsiteRowsOf(v *vaultState, f overview.Facts, c overview.Concern) []concern {
	i := slices.IndexFunc(f.Copies, func(known holdings.Copy) bool { return known.ID == c.Key })
	if i < 0 {
		return nil
	}
	address := f.Copies[i].Place()
	row := concern{Tone: toneOf(c), Next: say("offsite_alarm_next"), Buttons: []link{v.button("offsite-run")}}
	switch c.Kind {
	case health.OffsiteHarmed:
		row.Text = say("offsite_alarm_harmed", "address", address)
	case health.OffsiteRefused:
		row.Text, row.Next = say("offsite_alarm_refused", "address", address), say("offsite_alarm_refused_next")
		row.Buttons = []link{v.button("offsite", "address", address)}
	case health.OffsiteLockEnds:
		row.Text = say("offsite_alarm_lock_ends", "address", address)
	case health.OffsiteFailing, health.OffsiteStale:
		row.Text = say("offsite_alarm_stale", "address", address)
	default:
		return nil
	}
	switch plan := c.Plan(); { // a plain update ends none of these alarms
	case plan.Has(health.ReadWholeCopy):
		row.Next, row.Buttons = say("offsite_verify_next"), []link{v.button("offsite-read", "copy", c.Key)}
	case plan.Has(health.VerifyCopy), c.Kind == health.OffsiteHarmed:
		row.Next, row.Buttons = say("offsite_verify_next"), []link{v.button("offsite-verify", "copy", c.Key)}
	case c.Kind == health.OffsiteFailing && f.Copies[i].Harmed:
		row.Text, row.Buttons = say("offsite_alarm_gone", "address", address), []link{v.button("offsite")}
		row = withPlan(v, row, plan)
	case c.Kind != health.OffsiteRefused && len(withKinds(plan)) > 0:
		row = withPlan(v, row, plan)
	}
	return []concern{row}
}

// withFriendsNames puts the names of friends in the place of their addresses.
func withFriendsNames(plan remedy.Plan, copies []holdings.Copy) remedy.Plan {
	plan = slices.Clone(plan)
	for i := range plan {
		plan[i].Names = slices.Clone(plan[i].Names)
		for _, c := range copies {
			if at := slices.Index(plan[i].Names, c.Address); at >= 0 {
				plan[i].Names[at] = c.Place()
			}
		}
	}
	return plan
}

func offsiteForm(*order) form {
	return form{Fields: []input{
		ask(inputText, "address", "offsite_address").forFlag("ADDRESS"),
		ask(inputText, "name", "offsite_name").optional(),
		ask(inputText, "access-key", "offsite_access_key").forFlag("key-file").optional(),
		ask(inputSecret, "secret-key", "offsite_secret_key").optional(),
		ask(inputCheck, "sure", "offsite_sure").optional(),
		ask(inputCheck, "no-locks", "offsite_no_locks").optional().folded(),
	}}
}

// addOffsite gives the command the key on its standard input.
func addOffsite(_ context.Context, o *order) (report, error) {
	args, key := append([]string{"offsite", "add", "--yes"}, o.flags("name")...), ""
	if o.get("access-key") != "" {
		args = append(args, "--key-file=-")
		key = string(remote.Credentials{AccessKey: o.get("access-key"), SecretKey: o.get("secret-key")}.Text())
	}
	address := typedPlace(o.get("address"))
	info, absent := os.Stat(address)
	isFile := absent == nil && !info.IsDir() // with a friend's line
	isDisk := filepath.IsAbs(address) && !isFile
	if isDisk || o.get("no-locks") != "" {
		args = append(args, "--no-locks")
	} else if o.get("sure") == "" {
		return refuseField("offsite_sure", say("offsite_sure_about"))
	}
	heard, err := o.converseIn(o.vaultName(), o.task, key, append(args, "--", address))
	if err != nil {
		return o.failed(heard, err)
	}
	r := report{concern: concern{Tone: sound, Text: say("offsite_added"), Next: say("offsite_added_next")}}
	if isDisk {
		r.Points = []phrase{say("offsite_nearby_next")}
	}
	if m := decoded[messages.OffsiteAdded](heard); m != nil {
		r.Lines = []copyLine{{say("offsite_for_kit"), strings.Join(m.KitLines, "\n")}}
	}
	return r, nil
}

// verifyOffsite names the copy, so that a disk that is away is a failure.
func verifyOffsite(depthFlag string) func(context.Context, *order) (report, error) {
	return func(_ context.Context, o *order) (report, error) {
		heard, err := o.run("offsite", "run", depthFlag, "--", o.get("copy"))
		switch {
		case err == nil:
			return succeed(say("offsite_verified"), phrase{})
		case heard["offsite_run"] != nil && heard.exitName() == "E_ATTENTION":
			return report{concern: concern{Tone: watch, Text: say("offsite_found_more"), Next: say("offsite_found_more_next")}}, nil
		}
		return o.failed(heard, err)
	}
}
