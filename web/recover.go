package web

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"holdfast/app/invite"
	"holdfast/app/messages"
	"holdfast/internal/fan"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/typed"
	"holdfast/p2p/network/invitation"
	"holdfast/vault/guardian"
)

// recovery is the guardians' lines that this machine has answered.
type recovery struct {
	mu     sync.Mutex
	lines  []helperLine
	looked slot[struct{}]
}

// helperLine is a line and what is known of it, without the share.
type helperLine struct {
	invite.Requested
	Trouble phrase
	line    string
}

func (c *recovery) all() []helperLine {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.lines)
}

// askHelper answers a line, and notes the result. A line that fails at its first use is not kept.
func (s *Server) askHelper(ctx context.Context, text string, isNew bool) error {
	e, err := invitation.Open([]byte(text))
	if err == nil {
		text, err = e.Line()
	}
	if err != nil {
		return err
	}
	got, err := s.people().Request(ctx, e)
	got.Share = guardian.Contribution{} // the command fetches it again
	c := &s.recovery
	c.mu.Lock()
	defer c.mu.Unlock()
	switch at := slices.IndexFunc(c.lines, func(l helperLine) bool { return l.line == text }); {
	case at >= 0 && err != nil:
		c.lines[at].Trouble = explain(err)
	case at >= 0:
		c.lines[at] = helperLine{Requested: got, line: text}
	case isNew && err == nil:
		c.lines = append(c.lines, helperLine{Requested: got, line: text})
	}
	return err
}

type recoverView struct {
	ByGuardians     bool
	Helpers         []helperLine
	Arrived, Needed int
	Target          string
	Done            bool
	Outcome         *taskView
}

func (s *Server) showRecover(w http.ResponseWriter, r *http.Request) {
	home, _ := os.UserHomeDir() // without one, the user types the whole path
	view := recoverView{ByGuardians: r.URL.Query().Has("guardians"), Helpers: s.recovery.all(), Target: filepath.Join(home, "recovered"), Outcome: s.latest("recover")}
	var waiting []string
	for _, l := range view.Helpers {
		if view.Needed = max(view.Needed, l.Needed); l.Arrived {
			view.Arrived++
		} else {
			waiting = append(waiting, l.line)
		}
	}
	run := s.task(taskKey{kind: "recover"})
	view.Done = run != nil && endsRecovery(run.claim)
	if len(waiting) > 0 && !view.Done {
		s.recovery.looked.ask(s, question[struct{}]{every: lineEvery, work: func(ctx context.Context) (struct{}, error) {
			fan.Map(waiting, 4, func(line string) error { return s.askHelper(ctx, line, false) }) // each line shows its trouble
			return struct{}{}, nil
		}}, 0)
	}
	s.render(w, r, page{Template: "recover", Title: say("welcome_recover"), Body: view, Place: s.root() + "/start", Live: liveQuick, Tabs: []link{
		{URL: s.root() + "/recover", Text: say("recover_by_kit"), Current: !view.ByGuardians},
		{URL: s.root() + "/recover?guardians", Text: say("recover_by_guardians"), Current: view.ByGuardians},
	}})
}

// endsRecovery reports whether the files were written, with or without a warning. The form, and the kit's words in it,
// stay only after a failure.
func endsRecovery(result concern) bool {
	return slices.Contains([]string{"recover_done", "recover_partly", "recover_after_loss"}, result.Text.Key)
}

func (s *Server) addHelper(w http.ResponseWriter, r *http.Request) {
	text := r.PostFormValue("line")
	s.act(w, r, taskKey{"recover", "line"}, say("act_working"), func(ctx context.Context, _ *task) (concern, error) {
		return concern{}, s.askHelper(ctx, text, true)
	})
}

// recoverByKit gives the words to the command on its standard input.
func (s *Server) recoverByKit(w http.ResponseWriter, r *http.Request) {
	wish := s.wishOf(r)
	kit, file, place := r.PostFormValue("kit"), typedPlace(field(r, "file")), typedPlace(field(r, "place"))
	disks := pathsIn(r.PostFormValue("disks"))
	s.act(w, r, taskKey{kind: "recover"}, say("recover_working"), func(_ context.Context, t *task) (concern, error) {
		args := []string{"--phrase-file=-"}
		if strings.TrimSpace(kit) == "" {
			if _, err := os.Stat(file); err != nil { // words in the wrong field must not become an argument
				return refusal(say("recover_no_kit")), nil
			}
			args[0] = "--phrase-file=" + file
		}
		for _, disk := range disks {
			if !filepath.IsAbs(disk) {
				return refusedField("recover_disks", say("restore_relative")), nil
			}
			args = append(args, "--store="+disk)
		}
		switch {
		case len(strings.Fields(place)) > 1:
			return refusedField("recover_place", say("recover_bad_place")), nil
		case strings.HasPrefix(place, "/"), isAddressLine(place):
			args = append(args, "--bootstrap="+place)
		case place != "":
			args = append(args, "--pointer="+place)
		}
		return s.recoverInto(t, wish, kit, args), nil
	})
}

// isAddressLine reports whether a text is the line of holdfast node address, which holds no secret.
func isAddressLine(text string) bool {
	e, err := invitation.Open([]byte(text))
	return err == nil && e.Kind == invitation.Address
}

// recoverByGuardians gives the lines to the command in private files.
func (s *Server) recoverByGuardians(w http.ResponseWriter, r *http.Request) {
	wish := s.wishOf(r)
	s.act(w, r, taskKey{kind: "recover"}, say("recover_working"), func(_ context.Context, t *task) (concern, error) {
		dir, err := linkguard.MkdirTemp("", "holdfast-lines-")
		if err != nil {
			return concern{}, err
		}
		defer linkguard.RemoveAll(dir)
		var args []string
		for i, l := range slices.DeleteFunc(s.recovery.all(), func(l helperLine) bool { return !l.Arrived }) {
			file := filepath.Join(dir, fmt.Sprint(i))
			if err := linkguard.WriteFile(file, []byte(l.line), 0o600); err != nil {
				return concern{}, err
			}
			args = append(args, "--guardian="+file)
		}
		if len(args) == 0 {
			return refusal(say("exit_shares")), nil
		}
		return s.recoverInto(t, wish, "", args), nil
	})
}

// recoveryWish is what both forms of a recovery ask for.
type recoveryWish struct {
	target string
	at     string // empty for the newest state
}

// wishOf turns a duration into a time, since it would mean a later one in the next command.
func (s *Server) wishOf(r *http.Request) recoveryWish {
	wish := recoveryWish{target: typedPlace(field(r, "target")), at: strings.TrimSpace(field(r, "at"))}
	if ago, err := typed.ParseDuration(wish.at, typed.Refused); err == nil && wish.at != "" {
		wish.at = fieldTime(s.now().Add(-ago))
	}
	return wish
}

func (s *Server) recoverInto(t *task, wish recoveryWish, input string, args []string) concern {
	target := wish.target
	isIncident := wish.at != ""
	if isIncident {
		args = append(args, "--at="+wish.at)
	}
	t.fields = recoverFields()
	if !filepath.IsAbs(target) {
		return refusedField("recover_target", say("restore_relative"))
	}
	heard, err := s.converse(t, input, append([]string{"recover", "--target=" + target}, args...)...)
	found := decodedLike(heard, messages.Claimed{Type: "recover"})
	if found == nil {
		return failed(t, heard, say("recover_failed"), err)
	}
	s.store.hold()
	t.change(func(v *taskView) { v.Commands = commandsOf(v.steps, isIncident) })
	v := s.vault(found.Name)
	if isIncident { // the steps rewind the buckets, whose newest state is the intruder's
		found.Buckets = nil
	}
	return withOtherKinds(t, v, s.recoveredFiles(t, v, wish, heard, err), found)
}

func recoverFields() []input {
	return []input{
		ask(inputLines, "store", "recover_disks"), ask(inputText, "target", "recover_target"), ask(inputText, "at", "recover_at"),
		ask(inputText, "bootstrap", "recover_place").forFlag("pointer"),
	}
}

// flawOf says why a restore of all hosts has not brought everything back. It is false if it has.
func flawOf(t *task, target string, heard transcript, err error) (concern, bool) {
	switch code := heard.exitName(); {
	case code == "E_SOURCE_UNREAD":
		t.unfold()
		return concern{Tone: watch, Text: say("recover_partly", "target", target), Next: say("recover_partly_next")}, true
	case code == "E_DATA_LOST":
		t.unfold() // the hint names the copies
		return concern{Tone: bad, Text: say("restore_gone"), Next: say("recover_rest", "target", target)}, true
	case code == "E_DATA_OUT_OF_REACH":
		return concern{Tone: bad, Text: say("restore_out_of_reach"), Next: say("next_unseen")}, true
	case err != nil:
		return failed(t, heard, say("restore_failed"), err), true
	}
	return concern{}, false
}

// recoveredFiles says what has become of the files of a vault that was found.
func (s *Server) recoveredFiles(t *task, v *vaultState, wish recoveryWish, heard transcript, err error) concern {
	target := wish.target
	if choice := decoded[messages.LossChoice](heard); choice != nil {
		return afterLoss(v, target, choice, "at", wish.at)
	}
	if flaw, isFlawed := flawOf(t, target, heard, err); isFlawed {
		if heard.exitName() == "E_DATA_OUT_OF_REACH" {
			flaw.Next = say("recover_repeat")
		}
		return flaw
	}
	done := concern{Tone: sound, Text: say("recover_done", "target", target), Next: say("recover_done_next")}
	if t.snapshot().countWarnings(messages.WarnNoQuorum) > 0 { // no backup can be resumed
		done.Next, done.Buttons = phrase{}, []link{{URL: v.url + "/", Text: say("tab_overview")}}
	} else if s.recoveredVault() != nil {
		done.Buttons = []link{v.button("resume"), v.button("move")}
	}
	return done
}

// afterLoss leads to the state before a sudden loss, which a recovery has met. Pairs are values for that form.
func afterLoss(v *vaultState, target string, choice *messages.LossChoice, pairs ...string) concern {
	c := concern{Tone: bad, Text: say("recover_after_loss", "target", target), Next: say("sudden_gone")}
	if len(choice.Before) > 0 {
		c.Next = say("recover_before_loss")
		c.Buttons = []link{v.setBackButton(choice.Before, append(pairs, "beside", target)...)}
	}
	c.Buttons = append(c.Buttons, link{URL: v.url + "/", Text: say("setup_show")})
	return c
}

// withOtherKinds says what a vault holds besides the files that were recovered.
func withOtherKinds(t *task, v *vaultState, c concern, found *messages.Claimed) concern {
	for _, line := range found.Kinds.Omissions() {
		t.warn(messages.WarnNotRestored, line)
	}
	if len(found.Buckets) > 0 {
		if c.Tone == sound {
			c.Tone = watch
		}
		c.Next = c.Next.followedBy(say("recover_buckets", "names", found.Buckets))
		c.Buttons = append(c.Buttons, link{URL: v.bucketsURL(), Text: say("buckets_browse")})
	}
	return c
}

// commandsOf returns the steps after a recovery for which the page has no button. After a break-in, setup has its place
// in their order, and flags that the button lacks.
func commandsOf(steps []messages.NextStep, isIncident bool) (all []copyLine) {
	shown := []string{"revoke", "restore_database", "start_database", "put_back", "load_dump", "take_over", "rewind", "restore_bucket"}
	if isIncident {
		shown = append(shown, "setup")
	}
	for _, step := range steps {
		if slices.Contains(shown, step.Kind) {
			all = append(all, copyLine{gloss("step_"+step.Kind, step.Text), step.Command})
		}
	}
	return all
}
