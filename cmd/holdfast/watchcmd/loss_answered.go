package watchcmd

import (
	"fmt"
	"strings"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health/lossalarm"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/snapshot/loss"
)

// answered is what a decision has ended.
type answered struct {
	texts   []string
	routine time.Duration

	silenceOf string // the database whose log may be silent from now on; mostly empty
	wasSilent bool   // a gateway here had raised that alarm
}

func (e *answered) count() int {
	if e.wasSilent {
		return len(e.texts) + 1
	}
	return len(e.texts)
}

func (e *answered) add(text string, c loss.Change) {
	e.texts = append(e.texts, text)
	e.routine = max(e.routine, c.Routine())
}

func (e *answered) addBook(b loss.Book) {
	for _, l := range b.Losses {
		if l.Bucket == "" {
			e.add("the read-only gateway cannot read the buckets", l.Change)
		} else {
			e.add(lossalarm.HappenedIn(l), l.Change)
		}
	}
	for _, d := range b.Drops {
		e.add("a rewind of bucket "+d.Bucket+" dropped "+prose.Plural(int(d.Versions), "locked version"), loss.Change{})
	}
}

func days(age time.Duration) string { return prose.Plural(int(age.Hours()/24), "day") }

func (d *decision) print(a *cli.App, place string, ended answered) error {
	say := func(format string, args ...any) {
		for line := range strings.SplitSeq(prose.Wrap(fmt.Sprintf(format, args...), 80), "\n") {
			a.Printf("%s\n", line)
		}
	}
	switch {
	case d.only != "" && len(ended.texts) == 0 && ended.silenceOf == "":
		err := fmt.Errorf("nothing was accepted: loss %q of %s has ended, or has grown since it was shown", d.only, place)
		return exit.WithRemedy(err, exit.Failed, remedy.Stepf("%v shows the command for each loss", remedy.Command{"loss", "list"}))
	default:
		a.Report(decidedMessage{ended.count(), d.always, int64(ended.routine.Seconds())}, func() {
			if ended.silenceOf != "" {
				say("the log of database %s may be silent without an alarm on this machine, until its next record arrives", ended.silenceOf)
			}
			switch {
			case !d.accept:
				say("a sudden loss in %s raises an alarm again", place)
			case d.always:
				say("every loss in %s is accepted from now on; %v takes that back", place, remedy.Command{"loss", "watch"})
			case len(ended.texts) == 0 && ended.silenceOf != "":
			case len(ended.texts) == 0:
				say("no loss in %s waits for you", place)
			default:
				for _, text := range ended.texts {
					say("this loss is accepted: %s", text)
				}
				say("the alarm ends, and earlier states expire as usual")
				if ended.routine > 0 {
					say("from now on, data up to %s old may go from the same folders without an alarm; other folders and older data stay guarded, and %v takes this back",
						days(ended.routine), remedy.Command{"loss", "watch"})
				}
			}
		})
	}
	return nil
}
