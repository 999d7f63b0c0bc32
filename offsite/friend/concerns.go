package friend

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/internal/system/stall"
	"holdfast/internal/typed"
	"holdfast/offsite/friend/keptstore"
	"holdfast/p2p/reach"
)

// This file holds what needs the friend.

// The kinds.
const (
	KindDisk    concern.Kind = "keep_disk"
	KindSilence concern.Kind = "keep_silence"
	KindFull    concern.Kind = "keep_full"
	KindCheck   concern.Kind = "keep_check"
	KindRebuilt concern.Kind = "keep_rebuilt"
	KindAddress concern.Kind = "keep_address"
	KindClock   concern.Kind = "keep_clock"
	KindService concern.Kind = "keep_service"

	KindNearlyFull concern.Kind = "keep_nearly_full"
	KindUnanswered concern.Kind = "keep_unanswered"
)

const (
	// SPEC: The friend is told after ten days without a backup.
	silence = 10 * day
	// A disk or an address may come some time after the machine's start, and a router may be restarted.
	bootWait   = 10 * time.Minute
	routerWait = 6 * time.Hour
)

// Holding is a space with what its folder has.
type Holding struct {
	Space
	keptstore.Usage
	Findings      keptstore.Findings
	Room          int64 // on its disk, for uploads
	IsFirstUpload bool  // that is under way
	Fault         error // why the folder cannot be used; the others are unknown then
}

// Survey is the state of all that a machine keeps.
type Survey struct {
	Time     time.Time
	Holdings []Holding
	Runs     bool   // the service
	Report   Report // of the service, if it runs
}

// Survey looks at every space that is not taken back.
func (h Home) Survey() (Survey, error) {
	s := Survey{Time: h.now().Round(0)}
	s.Report, s.Runs = h.Service()
	settings, err := h.Load()
	for _, space := range settings.Kept() {
		s.Holdings = append(s.Holdings, h.HoldingOf(space))
	}
	return s, err
}

// HoldingOf does not wait long for a disk that hangs.
func (h Home) HoldingOf(s Space) (held Holding) {
	held.Space = s
	_, hung := stall.Within("", s.Folder(), stall.SpinUp, func() (string, error) { return keptstore.IDIn(s.Folder()), nil })
	store, err := h.storeOf(s)
	if held.Fault = errors.Join(hung, err); held.Fault != nil {
		return held
	}
	if held.Usage, held.Fault = store.Usage(); held.Fault == nil {
		held.Room = store.Room()
		held.Findings, _ = store.Findings() // it fails as Usage does
		held.IsFirstUpload = held.isFirstUpload(store, h.now())
	}
	return held
}

// Concerns returns what needs the friend, the most severe first.
func (s Survey) Concerns() (all []concern.Concern) {
	if len(s.Holdings) > 0 {
		all = s.ofService()
	}
	for _, held := range s.Holdings {
		for _, c := range held.concerns(s.Time, s.Report.Endpoints) {
			c.Key = held.ID.String()
			all = append(all, c)
		}
	}
	concern.Sort(all)
	return all
}

func (s Survey) ofService() (all []concern.Concern) {
	switch {
	case !s.Runs:
		return []concern.Concern{concern.Concern{Kind: KindService, Severity: concern.Critical,
			Subject: "the service does not run, so no backup can arrive"}.With(remedy.Command{"offsite", "keep", "--start"}.Step())}
	case s.Report.Failure != "":
		all = append(all, concern.Concern{Kind: KindService, Severity: concern.Critical, Wait: bootWait,
			Subject: "the service for kept copies cannot listen: " + s.Report.Failure}.With(remedy.Stepf("free that port, or choose another: %v",
			remedy.Command{"offsite", "keep", "--listen", "PORT"})))
	}
	switch {
	case s.Report.ClockJumped:
		all = append(all, concern.Concern{Kind: KindClock, Severity: concern.Warning,
			Subject: "this machine's clock has jumped, so no lock of a kept copy counts as ended",
		}.With(remedy.Stepf("set the clock"), remedy.Command{"offsite", "keep", "--start"}.Step().When("if it is right now")))
	case s.Report.ClockLead > 7*day:
		all = append(all, concern.Concern{Kind: KindClock, Severity: concern.Note,
			Subject: "this machine's clock is over a week later than when the service for kept copies last ran",
			Next:    "if the clock is wrong, set it today: locks will soon end by it"})
	}
	return all
}

// Command returns the command line that is about the space.
func (s Space) Command(flags ...string) remedy.Command {
	return remedy.Command{"offsite", "keep", "--name", s.Label()}.With(flags...)
}

// DiskStep is the way on for a folder that cannot be used.
func (s Space) DiskStep() remedy.Remedy {
	return remedy.Stepf("mount its disk; if that is dead, or the folder has moved: %v", s.Command("--move-here", "DIR"))
}

func (h Holding) concerns(now time.Time, at []reach.Endpoint) (all []concern.Concern) {
	its := "the copy kept as " + h.Label()
	if h.Fault != nil {
		return []concern.Concern{concern.Concern{Kind: KindDisk, Severity: concern.Critical, Wait: bootWait,
			Subject: fmt.Sprintf("%s cannot be used: %s: %v", its, h.Folder(), h.Fault)}.With(h.DiskStep())}
	}
	all = h.ofCheck(its)
	if !h.Rebuilt.IsZero() && now.Sub(h.Rebuilt) < notice {
		all = append(all, concern.Concern{Kind: KindRebuilt, Severity: concern.Note,
			Subject: "the list of locks of " + its + " was lost or damaged, so all of it is now locked for 400 days", Next: "check the health of its disk"})
	}
	if h.Ends.IsZero() {
		all = append(all, h.obstacles(its, now, at)...)
	}
	return all
}

// obstacles are what keeps backups from arriving.
func (h Holding) obstacles(its string, now time.Time, at []reach.Endpoint) (all []concern.Concern) {
	if now.Sub(later(h.Arrived, h.Made)) > silence {
		c := concern.Concern{Kind: KindSilence, Severity: concern.Warning,
			Subject: fmt.Sprintf("no backup has arrived for %s since %s", its, typed.FormatTime(later(h.Arrived, h.Made))),
			Next:    "ring its owner: that machine may be off, broken, or in a thief's hands, or an address may have changed"}
		switch {
		case !h.IsPaired():
			c = c.With(remedy.Stepf("its line was not used; send the owner another: %v", h.Command("--new-line")))
		case h.IsFirstUpload:
			c.Subject = fmt.Sprintf("a first upload to %s is making progress, but no whole backup has arrived since %s", its, typed.FormatTime(later(h.Arrived, h.Made)))
			c.Next = "ask its owner to confirm that upload, and leave this machine on until it has finished"
		}
		all = append(all, c)
	}
	all = slices.Concat(all, h.ofRoom(its), h.unanswered(its, now))
	if h.hasLostAddress(at) {
		all = append(all, concern.Concern{Kind: KindAddress, Severity: concern.Warning, Wait: routerWait,
			Subject: fmt.Sprintf("this machine is no longer at %s, where the owner of %s looks for it", h.Told[0], its),
		}.With(remedy.Stepf("send the owner the line of %v; a dynamic DNS name lasts: %v", h.Command("--address-line"), h.Command("--host-name", "NAME"))))
	}
	return all
}

// hasLostAddress reports whether none is left of the farthest reaching endpoints that the owner knows.
func (s Space) hasLostAddress(at []reach.Endpoint) bool {
	if len(s.Calls) > 0 || len(s.Told) == 0 || len(at) == 0 {
		return false
	}
	return !slices.ContainsFunc(s.Told, func(e reach.Endpoint) bool { return e.Scope() == s.Told[0].Scope() && slices.Contains(at, e) })
}
