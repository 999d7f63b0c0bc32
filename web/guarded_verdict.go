package web

import (
	"slices"

	"holdfast/health/situation"
	"holdfast/placement/margin"
	"holdfast/vault/holders"
	"holdfast/web/overview"
)

// verdict begins with the state of the vault. It says that nothing waits only if that is known now.
func (k knownDocket) verdict(g guarded) verdictView {
	if k.Err != nil {
		c := concern{Tone: watch, Text: say("guard_unreachable", "vault", g.Name), Next: nextForUnchecked(situation.Store{}, k.Err)}
		return judge(outcome{claim: c, word: say("mark_unknown")})
	}
	if !k.Current {
		return judge(outcome{claim: concern{Tone: still, Text: say("guard_checking")}, isUnconfirmed: true})
	}

	d := k.Value
	o := outcome{claim: guardedVaultRow(g.Name, d.Margin), present: waitingRows(d), isUnconfirmed: k.Outdated}
	if len(o.present) == 0 {
		quiet := concern{Tone: still, Text: say("guard_quiet"), Next: say("guard_role", "vault", g.Name, "need", d.Threshold, "names", d.Guardians)}
		if o.claim.Tone == sound {
			o.claim.Text, o.claim.Next = o.claim.Text.followedBy(quiet.Text), o.claim.Next.followedBy(quiet.Next)
			o.word = say("mark_quiet")
		} else {
			o.present = []concern{quiet}
		}
	}
	o.present = slices.Concat(o.present, evictionRows(d.Evictions), guardiansOwnRows(g, d))
	view := judge(o)
	if len(d.Open) > 0 {
		view.Mark.Word = say("mark_waits", "n", len(d.Open))
	}
	return view
}

// guardedVaultRow has no text for a vault whose margin is not counted.
func guardedVaultRow(vault string, r margin.Report) concern {
	if r.Level == "" {
		return concern{Tone: sound}
	}
	row := concern{Tone: watch, Text: say("margin_low", "numbers", marginText(r)), Next: say("margin_tell_owner", "command", wholeText(r.Mend.Command().String()))}
	switch {
	case r.BackupsStopAfter == 0: // also before the loss has lasted long enough to lower the level
		row.Tone, row.Text = bad, say("guard_stopped", "vault", vault).followedBy(marginText(r))
	case r.Level == margin.Critical:
		row.Tone = bad
	case !r.Level.NeedsPerson():
		return concern{Tone: sound, Text: say("guard_vault_well", "vault", vault), Next: marginText(r)}
	}
	switch r.Mend {
	case margin.Move:
		row.Next = say("margin_bring_back", "command", wholeText(r.Mend.Command().String()))
	case margin.Await:
		row.Next = say("margin_start_nodes")
	case margin.Admit:
		row.Next = say("margin_admit")
	}
	return row
}

// waitingRows is empty only if no request can be waiting for the guardian.
func waitingRows(d overview.Docket) (rows []concern) {
	if len(d.Open) > 0 {
		rows = append(rows, concern{Tone: bad, Text: say("guard_waits", "n", len(d.Open)), Next: say("guard_advice")})
	}
	if slices.ContainsFunc(d.Trash, isRequested) {
		rows = append(rows, concern{Tone: watch, Text: say("guard_trash"), Next: say("guard_trash_advice")})
	}
	if len(d.Doubts) > 0 {
		rows = append(rows, concern{Tone: watch, Text: say("guard_doubt"), Next: say("next_unseen")})
	}
	return rows
}

func evictionRows(ends []holders.End) (rows []concern) {
	for _, e := range ends {
		row := concern{Tone: watch, Text: say("guard_eviction", "name", e.Name, "date", dayOf(e.At)), Next: say("guard_eviction_advice")}
		if e.Over {
			row = concern{Tone: bad, Text: say("guard_evicted", "name", e.Name), Next: say("guard_evicted_advice")}
		}
		rows = append(rows, row)
	}
	return rows
}

// guardiansOwnRows are about the guardian's key and mail.
func guardiansOwnRows(g guarded, d overview.Docket) []concern {
	switch {
	case d.KeyErr != nil:
		return []concern{{Tone: bad, Text: say("guard_no_key")}}
	case !d.Serves:
		return []concern{{Tone: watch, Text: say("guard_not_serving")}}
	case d.LacksMailers:
		return []concern{{Tone: watch, Text: say("mail_too_few"), Next: say("mail_too_few_next"), URL: g.url + "/mail"}}
	case d.Mail.Writing() == 0:
		return []concern{{Tone: still, Text: say("mail_untold"), Next: say("mail_untold_next"), URL: g.url + "/mail"}}
	}
	return nil
}
