package web

import (
	"slices"
	"strings"
	"time"
	"unicode"

	"holdfast/internal/webpage"
	"holdfast/ledger"
	"holdfast/store/seats"
	"holdfast/vault/visit"
	"holdfast/web/overview"
)

// meaning is a request in a guardian's words.
type meaning struct {
	Text, From phrase
	Alarms     []phrase // what would be lost entirely
	Remain     phrase   // if complete backups would
	Reason     string
	Lists      []backupList
	Machines   []phrase
	Notes      []phrase // what the numbers do not prove
	Changes    []changeRow
}

type backupList struct {
	Title, More, Note phrase
	Rows              []backupRow
}

type backupRow struct{ Date, Machine, Size phrase }

type changeRow struct {
	Rule          phrase
	Before, After []phrase
}

func meaningOf(vault string, m overview.Matter) meaning {
	out := meaning{Reason: m.Reason, From: say("asked_from", "machine", m.Asker, "time", m.Asked)}
	if m.ByOwner {
		out.From = say("asked_with_kit", "time", m.Asked)
	} else if m.Asker == "" {
		out.From = say("asked_from_unknown", "time", m.Asked)
	}
	if m.Kind == ledger.RequestCharter {
		out.addRules(vault, m)
		return out
	}
	f := m.Facts
	lead := leadOf(f)
	what := say("of_backups", "going", lead.Going.Count, "n", lead.Total)
	if f.OnlyBuckets() {
		what = say("of_commits", "going", lead.Going.Count, "n", lead.Total)
	}
	values := []any{"vault", vault, "what", what, "when", datesOf(lead.Going)}
	switch {
	case m.State.Open():
		out.Text = say("wants_to_delete", values...)
	case isRequested(m):
		out.Text = say("has_deleted", values...)
	default:
		out.Text = say("has_expired", values...)
	}
	out.addOutcome(f, m.State.Open())
	out.addLists(f, m.State.Open())
	out.addMachines(f)
	out.addNotes(f)
	return out
}

// leadOf returns what the headline and the lists are about: the backups, unless only commits of the buckets go.
func leadOf(f visit.Facts) visit.Group {
	if f.OnlyBuckets() {
		return f.Buckets
	}
	return f.Group
}

// datesOf continues a sentence about some backups.
func datesOf(t visit.Tally) phrase {
	first, last := t.First.Time.Local(), t.Last.Time.Local()
	sameMonth := first.Year() == last.Year() && first.Month() == last.Month()
	switch {
	case len(t.Newest) == 0:
		return phrase{}
	case sameMonth && first.Day() == last.Day():
		return say("dates_one", "date", dayOf(last))
	case sameMonth && t.Count == 2:
		return say("dates_two", "first", first.Day(), "last", last.Day(), "month", monthOf(last), "year", last.Year())
	}
	return say("dates_span", "first", dayOf(first), "last", dayOf(last))
}

func noneOf(o visit.Outcome, open bool, of phrase) phrase {
	switch {
	case o == visit.NoneRemain && open:
		return say("none_would_remain", "of", of)
	case o == visit.NoneRemain:
		return say("none_remains", "of", of)
	case open:
		return say("maybe_none_would_remain", "of", of)
	}
	return say("maybe_none_remains", "of", of)
}

func (out *meaning) addOutcome(f visit.Facts, open bool) {
	for i, m := range f.Machines {
		if m.NewestCommit {
			out.Alarms = append(out.Alarms, say("takes_newest_commit", "machine", machineName(f, i)))
		}
	}
	if f.Outcome != visit.SomeRemain {
		out.Alarms = append(out.Alarms, noneOf(f.Outcome, open, phrase{}))
		return
	}
	remaining := leadOf(f).Remaining.Count
	out.Remain = say("remain", "n", remaining)
	if open {
		out.Remain = say("would_remain", "n", remaining)
	}
	for i, m := range f.Machines {
		if m.Going.Count > 0 && m.Outcome != visit.SomeRemain {
			out.Alarms = append(out.Alarms, noneOf(m.Outcome, open, say("of_machine", "machine", machineName(f, i))))
			continue
		}
		for j, source := range m.Sources {
			if source.Going.Count > 0 && source.Outcome != visit.SomeRemain {
				of := say("of_source", "number", j+1, "machine", machineName(f, i))
				if source.IsBuckets() {
					of = say("of_buckets", "machine", machineName(f, i))
				}
				out.Alarms = append(out.Alarms, noneOf(source.Outcome, open, of))
			}
		}
	}
}

// machineName numbers machines whose name is unknown, or another's too.
func machineName(f visit.Facts, at int) phrase {
	if at < 0 {
		return say("machine_unknown")
	}
	m := f.Machines[at]
	name := say("as_is", "text", m.Name)
	if m.Name == "" {
		name = say("machine_unknown")
	}
	if slices.ContainsFunc(f.Machines, func(o visit.Machine) bool { return o.Name == m.Name && o.Key != m.Key }) {
		name = say("machine_numbered", "name", name, "number", at+1)
	}
	if m.Revoked {
		name = say("machine_revoked", "name", name)
	}
	return name
}

func (out *meaning) addLists(f visit.Facts, open bool) {
	going, staying := backupList{Title: say("list_deleted")}, backupList{Title: say("list_stay"), Note: say("content_unknown")}
	if open {
		going.Title, staying.Title = say("list_going"), say("list_staying")
	}
	add := func(l backupList, t visit.Tally) {
		for _, one := range t.Newest {
			at := slices.IndexFunc(f.Machines, func(m visit.Machine) bool { return m.Key == one.Machine })
			l.Rows = append(l.Rows, backupRow{dateOf(one.Date), machineName(f, at), sizeOf(one)})
		}
		if more := t.Count - len(t.Newest); more > 0 && len(l.Rows) > 0 {
			l.More = say("list_more", "n", more, "date", dateOf(t.First))
		}
		if len(l.Rows) > 0 {
			out.Lists = append(out.Lists, l)
		}
	}
	add(going, leadOf(f).Going)
	add(staying, leadOf(f).Remaining)
}

func dateOf(d visit.Date) phrase {
	if d.Claimed {
		return say("date_claimed", "time", d.Time)
	}
	return say("as_is", "text", d.Time)
}

func sizeOf(s visit.Snapshot) phrase {
	switch {
	case s.Size != visit.Unknown:
		return say("as_is", "text", webpage.Size(s.Size))
	case s.Added != visit.Unknown:
		return say("size_at_least", "size", webpage.Size(s.Added))
	}
	return say("size_unknown")
}

// addMachines counts by machine, unless those are the vault's counts.
func (out *meaning) addMachines(f visit.Facts) {
	for i, m := range f.Machines {
		if len(f.Machines) > 1 && m.Total > 0 {
			out.Machines = append(out.Machines, say("machine_counts", "machine", machineName(f, i), "going", m.Going.Count, "all", m.Total, "staying", m.Remaining.Count))
		}
	}
}

func (out *meaning) addNotes(f visit.Facts) {
	for _, c := range []struct {
		applies bool
		text    phrase
	}{
		{f.Unseen > 0, say("note_unseen", "n", f.Unseen)}, {f.TagsGoing > 0, say("note_tags", "n", f.TagsGoing)},
		{f.Buckets.Going.Count > 0, say("note_commits", "going", f.Buckets.Going.Count, "n", f.Buckets.Total)},
		{f.Unverified > 0, say("note_unverified", "n", f.Unverified)}, {f.Partial > 0, say("note_partial", "n", f.Partial)},
		{f.Requested > 0, say("note_requested", "n", f.Requested)}, {f.Doubt != nil, say("note_doubt")},
		{leadOf(f).Going.First.Claimed || leadOf(f).Going.Last.Claimed, say("note_claimed")},
	} {
		if c.applies {
			out.Notes = append(out.Notes, c.text)
		}
	}
}

func (out *meaning) addRules(vault string, m overview.Matter) {
	out.Text = say("wants_rules", "vault", vault)
	out.Changes = changeRows(m.Facts.Changes)
	if len(out.Changes) == 0 {
		out.Notes = append(out.Notes, say("note_no_changes"))
	}
	if m.Losses > 0 {
		out.Notes = append(out.Notes, say("note_losses", "n", m.Losses))
	}
	for _, text := range m.Unapproved {
		out.Notes = append(out.Notes, say("note_unapproved", "change", text))
	}
}

func changeRows(changes []visit.Change) (rows []changeRow) {
	for _, c := range changes {
		row := changeRow{Rule: say("rule_" + string(c.Rule))}
		switch c.Unit {
		case visit.Replaced:
			row.Before, row.After = []phrase{say("value_present")}, []phrase{say("value_replaced")}
		case visit.Parties:
			row.Before, row.After = partiesOf(c.Before.List, c.After.List, say("party_goes"), say("party_goes")), partiesOf(c.After.List, c.Before.List, say("party_new"), say("party_namesake"))
		default:
			row.Before, row.After = []phrase{valueOf(c, c.Before)}, []phrase{valueOf(c, c.After)}
		}
		rows = append(rows, row)
	}
	return rows
}

func valueOf(c visit.Change, v visit.Value) phrase {
	switch {
	case c.IsOff(v):
		return say("value_off")
	case c.Unit == visit.Switch:
		return say("value_on")
	case c.Unit == visit.Seconds:
		return exactSeconds(v.Number)
	}
	return say("as_is", "text", int(v.Number))
}

// partiesOf marks those that the other list lacks. The owner chooses names, so a known name may hide another key.
func partiesOf(list, other []visit.Party, absent, namesake phrase) (all []phrase) {
	for _, p := range list {
		name := say("as_is", "text", p.Name)
		if p.Name == "" {
			name = say("party_unnamed")
		} else if seats.IsName(p.Name) {
			name = say("store_part", "name", p.Name, "number", strings.TrimLeftFunc(p.Name, func(r rune) bool { return !unicode.IsDigit(r) }))
		}
		if p.InvitedBy != "" {
			name = say("party_invited", "name", name, "inviter", p.InvitedBy)
		}
		switch {
		case slices.Contains(other, p):
		case slices.ContainsFunc(other, func(o visit.Party) bool { return o.Key == p.Key }):
			name = say("party_marked", "name", name, "mark", say("party_changed"))
		case p.Name != "" && slices.ContainsFunc(other, func(o visit.Party) bool { return o.Name == p.Name }):
			name = say("party_marked", "name", name, "mark", namesake)
		default:
			name = say("party_marked", "name", name, "mark", absent)
		}
		all = append(all, name)
	}
	if len(all) == 0 {
		return []phrase{say("value_none")}
	}
	return all
}

func exactly(d time.Duration) phrase { return exactSeconds(int64(d / time.Second)) }

// exactSeconds rounds nothing, so that two different times never read alike.
func exactSeconds(n int64) phrase {
	switch {
	case n%86400 == 0:
		return say("days", "n", int(n/86400))
	case n%3600 == 0:
		return say("hours", "n", int(n/3600))
	case n%60 == 0:
		return say("minutes", "n", int(n/60))
	}
	return say("seconds", "n", int(n))
}
