package friendcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/offsite/friend"
	"holdfast/offsite/friend/keptstore"
)

// spaceMessage is printed by offsite keep for each space that it shows or changes.
type spaceMessage struct {
	Name        string    `json:"name"`                   // of the space
	ID          string    `json:"id"`                     // of the space
	Folder      string    `json:"folder"`                 // that holds the copy
	Offer       int64     `json:"offer"`                  // bytes
	Used        int64     `json:"used"`                   // bytes that count against the offer
	Objects     int64     `json:"objects"`                // versions
	Paired      bool      `json:"paired"`                 // an owner has used the newest line
	Arrived     *cli.Time `json:"arrived,omitempty"`      // when a backup last did
	FirstUpload bool      `json:"first_upload,omitempty"` // one has made progress in the last three days, and has not finished
	Checked     *cli.Time `json:"checked,omitempty"`      // when the last check ended
	LockedUntil *cli.Time `json:"locked_until,omitempty"` // the earliest end of a lock that it sampled
	Ends        *cli.Time `json:"ends,omitempty"`         // of a notice
	Ended       bool      `json:"ended,omitempty"`        // the space is taken back
	Calls       []string  `json:"calls,omitempty"`        // where the owner is called
	Fault       string    `json:"fault,omitempty"`        // why the folder cannot be used; used, objects and arrived are unknown then
}

func (spaceMessage) MessageType() string { return "keep_space" }

func (k *keeping) emitSpace(h friend.Holding) {
	m := spaceMessage{
		Name: h.Label(), ID: h.ID.String(), Folder: h.Folder(), Offer: h.Offer, Used: h.Counted(), Objects: h.Versions, Paired: h.IsPaired(),
		Arrived: cli.TimeIfSet(h.Arrived), Checked: cli.TimeIfSet(h.Check.Ended), LockedUntil: cli.TimeIfSet(h.Check.LockedUntil),
		Ends: cli.TimeIfSet(h.Ends), Ended: h.Ended, Calls: textsOf(h.Calls), FirstUpload: h.IsFirstUpload,
	}
	if h.Fault != nil {
		m.Fault = h.Fault.Error()
	}
	k.Record(m)
}

func (k *keeping) status() error {
	if all, meant, err := k.spaces(); err != nil || len(meant) == 0 && k.name+k.dir != "" {
		return cmp.Or(err, noneMeant(all))
	}
	survey, err := k.home.Survey()
	if err != nil {
		return err
	}
	survey.Holdings = slices.DeleteFunc(survey.Holdings, func(h friend.Holding) bool { return !k.isMeant(h.Space) })
	concerns := survey.Concerns()
	k.ReportFunc(func() cli.Message {
		for _, h := range survey.Holdings {
			k.emitSpace(h)
		}
		return serviceMessage{survey.Runs, textsOf(survey.Report.Endpoints), concerns}
	}, func() {
		k.printSurvey(survey, concerns)
	})
	if !slices.ContainsFunc(concerns, concern.Concern.NeedsPerson) {
		return nil
	}
	k.Reported = true
	return exit.WithRemedy(errors.New("a kept copy needs attention"), exit.Attention, concerns[0].Plan()...)
}

func (k *keeping) printSurvey(s friend.Survey, concerns []concern.Concern) {
	switch {
	case len(s.Holdings) == 0:
		k.Printf("This machine keeps no copy.\n")
		k.Say("%v", hintOffer())
		if s.Runs {
			k.Say("the service still tells former owners so; to remove it: %v", remedy.Command{"offsite", "keep", "--stop"})
		}
		return
	case slices.ContainsFunc(concerns, concern.Concern.NeedsPerson):
		k.Printf("What this machine keeps NEEDS ATTENTION:\n")
	default:
		k.Printf("Nothing needs you.\n")
	}
	for _, c := range concerns {
		k.PrintFolded("    ", "  - "+c.Subject)
		k.PrintFolded("      ", "    next: "+c.Next)
	}
	for _, h := range s.Holdings {
		k.printHolding(h, s.Time)
	}
	if s.Report.Listens && len(s.Report.Endpoints) > 0 {
		k.PrintFolded("  ", "The service runs, at "+strings.Join(textsOf(s.Report.Endpoints), ", ")+".")
	}
}

func (k *keeping) printHolding(h friend.Holding, now time.Time) {
	line := func(format string, args ...any) { k.PrintFolded("    ", "  "+fmt.Sprintf(format, args...)) }
	if h.Fault != nil {
		k.PrintFolded("    ", fmt.Sprintf("%s: cannot be used, in %s", h.Label(), h.Folder()))
		return
	}
	k.PrintFolded("    ", fmt.Sprintf("%s: %s of %s, in %s", h.Label(), prose.FormatSize(h.Counted()), prose.FormatSize(h.Offer), h.Folder()))
	if h.Arrived.IsZero() {
		line("no backup has arrived yet")
	} else {
		line("the last backup arrived at %s", health.Moment(h.Arrived, now))
	}
	if h.IsFirstUpload {
		line("a first upload is under way, and was making progress at %s", health.Moment(h.Progress.At, now))
	}
	if c := h.Check; !c.Ended.IsZero() && len(c.Troubles) == 0 && c.Snapshots > 0 {
		locks := prose.Mark(c.LockedUntil.After(now), ", locked until "+health.Date(c.LockedUntil, now))
		line("checked at %s: %s%s", health.Moment(c.Ended, now), prose.Plural(c.Snapshots, "snapshot"), locks)
	}
	switch {
	case !h.Ends.IsZero():
		line("notice is given: it takes no more backups, and is deleted on %s", health.Date(h.Ends, now))
	case k.home.NeedsLine(h.Space):
		line("its owner has no valid line: %v", h.Command("--new-line"))
	case !h.IsPaired():
		line("its line has not been used yet, and works until %s", health.Date(h.Rights.Expires, now))
	}
	if len(h.Calls) > 0 {
		line("this machine calls its owner at %s", h.Calls[0])
	}
}

func (k *keeping) check(ctx context.Context) error {
	all, meant, err := k.spaces()
	if err != nil || len(meant) == 0 {
		return cmp.Or(err, noneMeant(all))
	}
	for _, s := range meant {
		switch err := k.home.Check(ctx, s); {
		case errors.Is(err, friend.ErrArriving):
			return exit.WithHint(fmt.Errorf("%s: %w", s.Label(), err), exit.Busy, "run the command again later")
		case err != nil && !errors.Is(err, keptstore.ErrAbsent): // the status names that
			return err
		}
	}
	return k.status()
}
