package web

import (
	"context"
	"reflect"
	"slices"

	"holdfast/app/messages"
	"holdfast/internal/ident"
	"holdfast/vault/follow"
	"holdfast/web/overview"
)

// change runs holdfast vault change. A request that waits is a result, and no failure.
func (o *order) change(args ...string) (report, error) {
	heard, err := o.run(append([]string{"vault", "change", withKit}, args...)...)
	m := decoded[messages.Charter](heard)
	switch {
	case m == nil || err != nil && (m.State == "done" || heard.exitName() != "E_RETENTION"):
		return o.failed(heard, err)
	case m.State == "done":
		return withHandover(report{concern: concern{Tone: sound, Text: say("change_done"), Next: say("change_done_next")}}, heard), nil
	}
	return withHandover(report{concern: concern{Tone: watch, Text: say("change_waits"), Next: say("change_waits_next")}}, heard), nil
}

// voided warns of the requests that a change of the rules would end.
func voided(f overview.Facts) (points []phrase) {
	for _, r := range f.Requests {
		if r.State.Open() {
			points = append(points, say("change_voids", "request", askedFor(r)))
		}
	}
	return points
}

func previewRenewal(_ context.Context, o *order) (report, error) {
	return report{concern: concern{Tone: still, Text: say("renew_effect")}, Points: voided(o.know(o.Vault).Facts)}, nil
}

func renewVotes(_ context.Context, o *order) (report, error) { return o.change("--renew") }

func deviceOptions(f overview.Facts) (all []option) {
	for _, d := range f.Devices {
		if !d.Revoked && !d.This {
			about := say("rights_" + string(d.Rights))
			if !d.Last.IsZero() {
				about = say("device_about", "rights", about, "last", say("revoke_last", "time", d.Last))
			}
			all = append(all, option{Value: d.Key, Label: say("as_is", "text", d.Name), About: about})
		}
	}
	return all
}

func revokeForm(o *order) form {
	return factsForm(o, func(f overview.Facts) form {
		if len(deviceOptions(f)) == 0 {
			return obstacle(say("revoke_none"))
		}
		return form{Fields: []input{{Kind: inputOne, Name: "device", Label: say("revoke_which"), Options: deviceOptions(f)}}}
	})
}

func previewRevocation(_ context.Context, o *order) (report, error) {
	f := o.know(o.Vault).Facts
	i := slices.IndexFunc(f.Devices, func(d overview.Device) bool { return d.Key == o.get("device") })
	if i < 0 {
		return refuse(say("revoke_none"))
	}
	r := report{concern: concern{Tone: watch, Text: say("revoke_effect", "name", f.Devices[i].Name), Next: say("revoke_effect_next")}}
	r.Body = f.Devices[i].Name
	if last := f.Devices[i].Last; !last.IsZero() {
		r.Points = []phrase{say("revoke_last", "time", last)}
	}
	if f.Devices[i].Rights.CanRead() {
		r.Points = append(r.Points, voided(f)...)
	}
	return r, nil
}

func revoke(_ context.Context, o *order) (report, error) {
	done := concern{Text: say("revoke_done", "name", o.Previewed.Body), Next: say("revoke_done_next")}
	return o.runFor(done, "vault", "device", "revoke", withKit, "--", o.get("device"))
}

// previewFollowing names each new operator. Its Body holds the flags that accept exactly those.
func previewFollowing(_ context.Context, o *order) (report, error) {
	chosen := o.flags("accept", "decline")
	heard, err := o.run(append([]string{"vault", "change", "--follow-network", "--dry-run"}, chosen...)...)
	plan := decoded[messages.NetworkPlan](heard)
	if plan == nil || err != nil {
		return o.failed(heard, err)
	}
	r := report{concern: concern{Tone: still, Text: say("follow_nothing")}, Kit: plan.Changes, Final: !plan.Changes && o.get("decline") == ""}
	for _, s := range plan.Steps {
		effect, newcomer := say("follow_"+string(s.Outcome)), s.Newcomer
		if newcomer == nil && s.Kind == follow.Arrives {
			newcomer = &s.Due
		}
		taken := s.Outcome == follow.Included || s.Outcome == follow.Later
		if taken {
			effect = say("follow_" + string(s.Action))
		}
		r.Points = append(r.Points, say("follow_step", "due", say("due_"+string(s.Kind), "names", s.Name), "effect", effect))
		switch {
		case taken && newcomer != nil:
			chosen = append(chosen, "--accept="+newcomer.Key)
			r.Points = append(r.Points, introduce(newcomer))
			r.Buttons = append(r.Buttons, o.choice("decline", *newcomer))
		case s.Kind == follow.Arrives && (s.Outcome == follow.Declined || s.Outcome == follow.Unconfirmed):
			r.Buttons = append(r.Buttons, o.choice("accept", s.Due))
		case s.Outcome == follow.NeedsGuardians:
			r.Buttons = append(r.Buttons, o.Vault.button("add-guardian"), o.Vault.button("move"))
		}
	}
	if plan.Changes {
		r.Text, r.Points = say("follow_at_once"), append(r.Points, voided(o.know(o.Vault).Facts)...)
	}
	if plan.Idle {
		r.Points = append([]phrase{say("handover_idle"), say("next_copy")}, r.Points...)
		r.Buttons = append(r.Buttons, o.Vault.button("offsite"))
	}
	if plan.Waits {
		r.Text = say("follow_waits")
	}
	r.Body, r.Buttons = chosen, unseenButtons(r.Buttons, map[string]bool{})
	return r, nil
}

func introduce(d *messages.Due) phrase {
	by := say("founder")
	if d.InvitedBy != "" {
		by = say("invited_by", "name", d.InvitedBy)
	}
	return say("follow_newcomer", "name", d.Name, "by", by, "fingerprint", fingerprintOf(d.Key))
}

// choice is a button that asks again, with one more operator accepted or declined.
func (o *order) choice(verb string, d messages.Due) link {
	pairs := []string{verb, d.Key}
	for _, earlier := range []string{"accept", "decline"} {
		for _, key := range o.Values[earlier] {
			if key != d.Key {
				pairs = append(pairs, earlier, key)
			}
		}
	}
	return link{URL: o.Vault.doURL("follow", pairs...), Text: say("follow_"+verb, "name", d.Name)}
}

// followNetwork looks again first, since the command makes its own plan.
func followNetwork(ctx context.Context, o *order) (report, error) {
	switch now, err := previewFollowing(ctx, o); {
	case err != nil || now.Tone == bad:
		return now, err
	case !reflect.DeepEqual(now, o.Previewed):
		return refuse(say("preview_outdated", "back", say("back")))
	}
	chosen, _ := o.Previewed.Body.([]string)
	args := append([]string{"--follow-network"}, chosen...)
	if o.Previewed.Kit {
		return o.change(args...)
	}
	// Only the refusal is noted. The command then fails if something else stays due, as the preview has said.
	if heard, err := o.run(append([]string{"vault", "change"}, args...)...); decoded[messages.NetworkPlan](heard) == nil {
		return o.failed(heard, err)
	}
	return succeed(say("follow_noted"), phrase{})
}

func fingerprintOf(key string) string {
	k, err := ident.ParsePublicKey(key)
	if err != nil {
		return key
	}
	return k.Short()
}
