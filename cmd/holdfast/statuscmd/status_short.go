package statuscmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/vault/catalog"
	"holdfast/vault/jobs"
)

// shortLines is how many lines a status without an alarm takes on a terminal, unless it has more notes than fit.
// The databases and the space of a store's disks come on top.
const shortLines = 8

// printShort is the form for a terminal: what needs a person, the verdict, and a summary in the lines that are left.
func printShort(a *cli.App, v statusView) {
	width := cmp.Or(a.Width(), cli.DefaultWidth)
	fold := func(text, hang string) []string { return prose.Fold(visible.Text(text), hang, width) }
	named := map[string]bool{} // the steps so far
	lay := func(label string, c concern.Concern) []string {
		lines := fold(label+c.Subject, "  ")
		c = c.Each(a.Hints.Complete)
		if len(c.Next) > width && named[c.Next] {
			c.Next = "as above"
		}
		if c.Next != "" {
			named[c.Next] = true
			lines = append(lines, fold("  next: "+c.Next, "    ")...)
		}
		return lines
	}
	verdict := v.Headline()
	var alarms, calm []string
	if !v.Verdict().Safe() {
		alarms = lay("", verdict)
	}
	for _, line := range v.consequences(a) {
		alarms = append(alarms, fold("  "+line, "    ")...)
	}
	for _, line := range v.placeLines(a, verdict) {
		calm = append(calm, fold(line, "  ")...)
	}
	for _, c := range v.concerns {
		switch {
		case c.Equal(verdict), c.Kind == health.OperatorAway, v.FollowsFromVerdict(c): // all are above
		case c.Kind == health.KitLacksPlace && v.KitHere: // printing the kit mends both
		case c.NeedsPerson():
			alarms = append(alarms, lay("ATTENTION: ", v.WithNames(v.WithoutStaleAdvice(c)))...)
		case c.Kind == health.KitHere && len(v.NotOnPaper) > 0:
			c.Subject = "the newest kit may be only here"
			calm = append(calm, fold(noteLine(a, c), "  ")...)
		default:
			calm = append(calm, fold(noteLine(a, v.WithNames(v.asListed(c))), "  ")...)
		}
	}
	if v.Verdict().Safe() {
		calm = append(lay("", verdict), calm...)
	}
	if v.ShowsMargin() && !health.Has(v.concerns, health.MarginLow) {
		calm = append(calm, fold("margin:    "+v.Margin.String(), strings.Repeat(" ", 11))...)
	}
	rows := v.summary(a)
	shown := max(shortLines-1-len(calm), min(len(v.Sources), 1)) // no note hides the time of the last backup
	for _, row := range rows[:min(len(rows), shown)] {
		calm = append(calm, strings.TrimRight(prose.Fit(row, width), " "))
	}
	for _, line := range databaseLines(v.Databases, 1) {
		calm = append(calm, fold(line, "    ")...)
	}
	for _, row := range v.spaceRows() {
		calm = append(calm, fold(fmt.Sprintf("%-10s %s", row[0]+":", row[1]), strings.Repeat(" ", 11))...)
	}
	for _, line := range alarms {
		a.Printf("%s\n", line)
	}
	if v.waysOn != nil {
		v.waysOn(a.Printf)
	}
	for _, line := range calm {
		a.Printf("%s\n", line)
	}
	a.Printf("more: %v\n", health.HintVerbose())
}

// placeLines tell of the first off-site copy, and of the holders that refuse or do not answer.
func (v statusView) placeLines(a *cli.App, verdict concern.Concern) (lines []string) {
	if len(v.Copies) > 0 {
		c := v.Copies[0]
		lines = append(lines, "off-site: "+prose.Mark(c.Name != "", "the copy at "+c.Name+" ")+health.CopyText(c, v.Now))
	}
	refused := v.Refused()
	if len(refused) > 0 && v.Store.Alone {
		var names []string
		for _, seat := range refused {
			names = append(names, seat.Name)
		}
		lines = append(lines, a.Sprintf("the store cannot use %s now; for the reason: %v", foldersOf(v.Store, names...), health.HintVerbose()))
	} else if len(refused) > 0 {
		lines = append(lines, refused.String())
	}
	if names := refused.Others(v.Silent()); len(names) > 0 && !v.Store.Alone {
		lines = append(lines, "no answer from "+prose.Some(names)+situation.Where(v.Status.BringBack(names).Servers))
	} else if cause := v.Store.Cause(); len(names) > 0 && !strings.Contains(verdict.Subject, cause) {
		lines = append(lines, cause)
	}
	return lines
}

// consequences words the concerns that follow from the verdict's cause, as lines below it.
func (v statusView) consequences(a *cli.App) (lines []string) {
	for _, c := range v.concerns {
		if !v.FollowsFromVerdict(c) {
			continue
		}
		switch c.Kind {
		case health.DiskLow, health.OperatorTrouble: // the verdict and the rows of space name the disks
		case health.JobFailed:
			lines = append(lines, "job "+c.Key+" has failed for this reason; once there is free space: "+a.Sprintf("%v", c.Plan()))
		default:
			lines = append(lines, a.Sprintf("%v", c.Sentence()))
		}
	}
	return lines
}

// asListed counts unread events as holdfast news lists them.
func (v statusView) asListed(c concern.Concern) concern.Concern {
	if c.Kind == health.UnreadEvents {
		c.Subject = cmp.Or(v.UnreadLines(), c.Subject)
	}
	return c
}

// noteLine puts a note and its next step on one line.
func noteLine(a *cli.App, c concern.Concern) string {
	if c.Kind == health.WeakRelays { // --verbose names the operators
		c.Subject = health.RelaysAreWeak
	}
	next := remedy.Stepf("%v", c.Plan())
	if c.Brief != "" {
		c.Subject, next = c.Brief, health.HintVerbose().Step()
	}
	if c.Kind == health.SoleEntrance {
		c.Subject, next = "the only open node may change its address", remedy.Command{"node", "hostname", "NAME"}.Step()
	}
	if next.BeginsWithCommand() {
		return a.Sprintf("note: %s: %v", c.Subject, next)
	}
	return a.Sprintf("note: %s; %v", c.Subject, next)
}

// summary returns rows that ask nothing of a person, the most useful first.
func (v statusView) summary(a *cli.App) (rows []string) {
	for _, row := range [][2]string{
		{"backup", v.backupSummary()}, {"buckets", bucketSummary(v.Status.Buckets)},
		longPastRow(v.LongPast),
		{"guardians", v.guardianSummary()}, {"capacity", v.roomSummary()}, {"operators", v.operatorSummary()},
		{"stored", placesSummary(v.Status.Places)}, {"schedule", v.jobSummary()}, {"drill", a.Sprintf("%v", v.drillSummary())},
	} {
		if row[1] != "" {
			rows = append(rows, fmt.Sprintf("%-10s %s", row[0]+":", row[1]))
		}
	}
	return rows
}

func (v statusView) backupSummary() string {
	if len(v.Sources) == 0 {
		return ""
	}
	last := slices.MaxFunc(v.Sources, func(x, y catalog.Source) int { return x.Last.Compare(y.Last) })
	return fmt.Sprintf("%s ago%s: %s", prose.Age(last.Last, v.Status.Asked),
		prose.Mark(len(v.Sources) > 1, fmt.Sprintf(", the newest of %d sources", len(v.Sources))), prose.Cut(last.Name(), health.MaxSourceName))
}

func (v statusView) guardianSummary() string {
	var names []string
	for _, g := range v.Charter.Guardians {
		names = append(names, g.Name)
	}
	if len(names) == 0 {
		return "none; if the kit is lost, the vault cannot be recovered"
	}
	return fmt.Sprintf("%d of %d must approve a deletion: %s", v.Charter.Threshold, len(names), prose.Some(names))
}

func (v statusView) operatorSummary() string {
	var names []string
	for _, h := range v.Status.Holders {
		names = append(names, h.Operator.String())
	}
	if slices.Sort(names); len(names) == 0 || v.Status.Places != nil {
		return ""
	}
	relayed := len(v.Status.Reach.Relayed)
	return fmt.Sprintf("%d hold the data%s", len(slices.Compact(names)), prose.Mark(relayed > 0, "; relays lead to "+prose.Plural(relayed, "node")))
}

// jobSummary tells of the job that runs now, or else of the one that is due first.
func (v statusView) jobSummary() string {
	var first jobs.State
	for _, s := range v.Jobs {
		switch {
		case s.Alarm() != "":
		case s.Open:
			return "job " + s.Name + " is running"
		case !s.Schedule.IsZero() && (first.Name == "" || s.Due().Before(first.Due())):
			first = s
		}
	}
	if first.Name == "" {
		return ""
	}
	return "next on " + first.Due().Format(time.DateOnly+" at 15:04") + ": job " + first.Name
}

// drillSummary tells of the newest drill that is no alarm.
func (v statusView) drillSummary() remedy.Remedy {
	for _, e := range v.Drills.Entries[len(v.Drills.Alarms()):] {
		if e.Result == ledger.DrillPassed {
			return remedy.Stepf("files were last restored as a test %s ago", prose.Age(ledger.Time(e.Time), v.Drills.Now))
		}
	}
	if len(v.Drills.Entries) == 0 {
		return remedy.Stepf("none yet; to test that files can be restored: %v", remedy.Command{"drill"})
	}
	return remedy.Stepf("no test of restoring yet; to run one now: %v", remedy.Command{"drill"})
}
