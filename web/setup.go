package web

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"

	"holdfast/app/messages"
	"holdfast/app/setup"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/network/pass"
)

// setupStep is one screen of the set-up.
type setupStep string

const (
	stepJoin      setupStep = "join"
	stepFolders   setupStep = "folders"
	stepGuardians setupStep = "guardians"
	stepOperators setupStep = "operators"
	stepReview    setupStep = "review"
	stepRun       setupStep = "run"
)

func setupSteps() []setupStep {
	return []setupStep{stepJoin, stepFolders, stepGuardians, stepOperators, stepReview, stepRun}
}

// wizard is how far the set-up has come. It lives in memory: holdfast setup finds what an earlier run has made.
type wizard struct {
	mu    sync.Mutex
	state wizardState
}

type wizardState struct {
	Step       setupStep           // empty at first
	Invitation *invitation.Network // that is read, and not redeemed yet
	Answers    answers
	Plan       *messages.SetupPlan
	End        *messages.SetupEnd
	line       string
	browsed    string // the folder that is listed
}

func (z *wizard) get() wizardState {
	z.mu.Lock()
	defer z.mu.Unlock()
	return z.state
}

func (z *wizard) set(state wizardState) {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.state = state
}

// setupState begins with the first step that this machine needs.
func (s *Server) setupState() wizardState {
	z := s.wizard.get()
	if z.Step == "" {
		names, _ := s.names() // setup says why they cannot be read
		if _, err := pass.Open(s.cfg.Home.Dir); err == nil || len(names) > 0 {
			return wizardState{Step: stepFolders}
		}
		z.Step = stepJoin
	}
	return z
}

type setupView struct {
	wizardState
	Picker   folderPicker
	Stages   []stage
	Invited  invitedView
	Names    []string // of the invited
	Verified []string
	Kit      []string // the files with the words
	Outcome  *taskView
}

func (s *Server) showSetup(w http.ResponseWriter, r *http.Request) {
	if v := s.recoveredVault(); v != nil {
		http.Redirect(w, r, v.doURL("resume"), http.StatusSeeOther)
		return
	}
	view := setupView{wizardState: s.setupState(), Outcome: s.latest("setup")}
	class := "done"
	for _, step := range setupSteps() {
		view.Stages = append(view.Stages, stage{Class: class, Name: say("step_" + string(step))})
		if step == view.Step {
			view.Stages[len(view.Stages)-1].Class, class = "now", "ahead"
		}
	}
	if view.Step == stepFolders {
		view.Picker = pickerIn(view.browsed, view.Answers.Paths, view.Answers.Paths)
	}
	if view.Step == stepGuardians {
		view.Names, view.Verified = s.people().Invited(), s.verified()
		view.Invited = invitedView{All: s.invitations(), URL: s.root() + "/setup/guardian"}
	}
	if names, _ := s.names(); len(names) > 0 {
		view.Kit = setup.LastKit(s.cfg.Home).Files()
	}
	s.render(w, r, page{Template: "setup", Title: say("welcome_setup"), Body: view, Place: s.root() + "/start", Live: liveQuick})
}

// stepWork changes a copy of the state, which is kept whatever the result.
type stepWork func(ctx context.Context, t *task, z *wizardState) (concern, error)

// inStep runs the work of a button, unless the set-up is at another step: the button was on an outdated page.
func (s *Server) inStep(w http.ResponseWriter, r *http.Request, step setupStep, title phrase, work stepWork) {
	_ = r.ParseForm() // a form that cannot be read has no values
	fields := setupFields().typedIn(r.PostForm)
	s.act(w, r, taskKey{kind: "setup"}, title, func(ctx context.Context, t *task) (concern, error) {
		z := s.setupState()
		if z.Step != step {
			return concern{}, nil
		}
		defer func() { s.wizard.set(z) }()
		t.fields = fields
		return work(ctx, t, &z)
	})
}

func (s *Server) stepBack(w http.ResponseWriter, r *http.Request) {
	s.inStep(w, r, setupStep(r.PostFormValue("step")), phrase{}, func(_ context.Context, _ *task, z *wizardState) (concern, error) {
		switch steps := setupSteps(); {
		case z.Step == stepJoin || z.Step == stepFolders:
			*z = wizardState{}
		case z.Plan.NewVault == nil || z.End != nil:
			z.Step, z.End = stepFolders, nil
		default:
			z.Step = steps[slices.Index(steps, z.Step)-1]
		}
		return concern{}, nil
	})
}

func (s *Server) readInvitation(w http.ResponseWriter, r *http.Request) {
	text := r.PostFormValue("line")
	s.inStep(w, r, stepJoin, phrase{}, func(_ context.Context, _ *task, z *wizardState) (concern, error) {
		inv, err := networkInvitation(text)
		if err == nil {
			z.Invitation, z.line = &inv, text
		}
		return concern{}, err
	})
}

func networkInvitation(text string) (invitation.Network, error) {
	e, err := invitation.Open([]byte(text))
	if err != nil {
		return invitation.Network{}, err
	}
	return e.Network()
}

// Offers reports whether the invitation asks for disk space.
func (z wizardState) Offers() bool {
	return z.Invitation != nil && z.Invitation.Kind == invitation.Operator
}

func (s *Server) joinNetwork(w http.ResponseWriter, r *http.Request) {
	offer, listen := field(r, "offer"), field(r, "listen")
	s.inStep(w, r, stepJoin, say("join_working"), func(_ context.Context, t *task, z *wizardState) (concern, error) {
		result := s.join(t, z.line, z.Offers(), offer, listen)
		if result.Tone != bad {
			*z = wizardState{Step: stepFolders}
		}
		return result, nil
	})
}

// join redeems an invitation. Only an operator offers space, in GB, and listens.
func (s *Server) join(t *task, line string, operator bool, offer, listen string) concern {
	defer s.node.expire()
	args := []string{"network", "join", "-", "--dir=" + s.cfg.NodeDir}
	if operator {
		if args = append(args, "--offer="+offer+"GB"); listen != "" {
			args = append(args, "--listen="+listen)
		}
	}
	heard, err := s.converse(t, line, args...)
	joined := decodedLike(heard, messages.Entered{Type: "network_joined"})
	switch {
	case joined == nil:
		return failed(t, heard, say("join_failed"), err)
	case err != nil:
		return failed(t, heard, say("join_not_started"), err)
	}
	return concern{Tone: sound, Text: say("join_done", "network", joined.Network)}
}

func field(r *http.Request, name string) string { return strings.TrimSpace(r.PostFormValue(name)) }

// plan has setup check some answers, and keeps them if it has a plan for them. That may say that operators are too few.
func (s *Server) plan(t *task, z *wizardState, a answers, next setupStep) concern {
	heard, err := s.converse(t, "", a.args("--dry-run", "--config="+s.cfg.JobsFile)...)
	p := decoded[messages.SetupPlan](heard)
	if p == nil || err != nil && (p.NewVault == nil || p.NewVault.Enough) {
		return failed(t, heard, say("plan_failed"), err)
	}
	if z.Answers, z.Plan, z.Step = a, p, next; p.NewVault == nil {
		z.Step = stepReview
	}
	return concern{}
}

func (s *Server) chooseFolders(w http.ResponseWriter, r *http.Request) {
	a := answers{Name: field(r, "name"), Paths: append(pathsIn(r.PostFormValue("paths")), r.PostForm["path"]...)}
	a.Exclude = pathsIn(r.PostFormValue("exclude"))
	browses, in := r.PostForm.Has("edit") || r.PostForm.Has("step"), browsedIn(r.PostForm)
	s.inStep(w, r, stepFolders, say("plan_working"), func(_ context.Context, t *task, z *wizardState) (concern, error) {
		if z.browsed = in; browses {
			z.Answers.Name, z.Answers.Paths, z.Answers.Exclude = a.Name, a.Paths, a.Exclude
			return concern{}, nil
		}
		if len(a.Paths) == 0 || hasRelative(a.Paths) {
			return refusedField("step_folders", say("restore_relative")), nil
		}
		result := s.plan(t, z, a, stepGuardians)
		z.Answers.Hour = defaultHour
		return result, nil
	})
}

// verified returns the guardians whose words were compared.
func (s *Server) verified() []string {
	return slices.DeleteFunc(s.people().Invited(), func(name string) bool {
		_, err := s.people().Guardian(name)
		return err != nil
	})
}

func (s *Server) manageGuardian(w http.ResponseWriter, r *http.Request) {
	if z := s.setupState(); z.Step == stepGuardians {
		s.manageInvitation(w, r, "setup", z.Plan.Name)
	} else {
		s.goBack(w, r)
	}
}

func (s *Server) chooseGuardians(w http.ResponseWriter, r *http.Request) {
	s.inStep(w, r, stepGuardians, say("plan_working"), func(_ context.Context, t *task, z *wizardState) (concern, error) {
		a := answers{Paths: z.Answers.Paths, Exclude: z.Answers.Exclude, Name: z.Plan.Name, Guardians: s.verified()}
		if len(a.Guardians) == 1 {
			return refusal(say("guardians_one")), nil
		}
		result := s.plan(t, z, a, stepOperators)
		z.Answers.Hour = defaultHour
		return result, nil
	})
}

func (s *Server) chooseOperators(w http.ResponseWriter, r *http.Request) {
	a := answers{
		Threshold: field(r, "threshold"), Few: field(r, "few") != "", Hour: field(r, "hour"),
		Monthly: field(r, "keep-monthly"), Yearly: field(r, "keep-yearly"),
		Mail: field(r, "mail"), SMTP: field(r, "smtp"), SMTPUser: field(r, "smtp-user"), PasswordFile: typedPlace(field(r, "password-file")),
	}
	form := r.PostForm
	s.inStep(w, r, stepOperators, say("plan_working"), func(_ context.Context, t *task, z *wizardState) (concern, error) {
		a.Paths, a.Exclude = z.Answers.Paths, z.Answers.Exclude
		a.Name, a.Guardians = z.Answers.Name, z.Answers.Guardians
		for _, op := range z.Plan.NewVault.Operators {
			if slices.Contains(form["operator"], op.Key) {
				a.Operators = append(a.Operators, op.Key)
			}
		}
		if len(a.Operators) == 0 { // without the flag, setup would take all
			return refusal(say("operators_unconfirmed")), nil
		}
		for _, one := range z.Plan.NewVault.Times {
			a.Times = append(a.Times, messages.WaitingTime{Flag: one.Flag, Value: form.Get(one.Flag) + "d"})
		}
		return s.plan(t, z, a, stepReview), nil
	})
}

// OffersLogs reports whether the review can ask to keep every second of a database. That needs a schedule.
func (z wizardState) OffersLogs() bool {
	isPossible := func(s messages.DatabaseServer) bool { return s.Log != nil && s.Log.Refusal == "" }
	return z.Answers.Hour != "" && slices.ContainsFunc(z.Plan.Servers, isPossible)
}

// runSetup makes what the review has shown. After a failure it can be repeated.
func (s *Server) runSetup(w http.ResponseWriter, r *http.Request) {
	step, tag := stepReview, s.voiceFor(r).Tag
	if r.PostFormValue("again") != "" {
		step = stepRun
	}
	keepsLogs := field(r, "continuous") != ""
	s.inStep(w, r, step, say("setup_working"), func(_ context.Context, t *task, z *wizardState) (concern, error) {
		if step == stepReview {
			z.Answers.Logs = keepsLogs
		}
		z.Step, z.End = stepRun, nil
		s.wizard.set(*z)
		heard, err := s.converse(t, "", z.Answers.args("--config="+s.cfg.JobsFile, "--language="+tag)...)
		if z.End = decoded[messages.SetupEnd](heard); z.End != nil {
			s.vault(z.End.Name).changed()
		}
		return setupResult(t, heard, z.End, err), nil
	})
}

func setupResult(t *task, heard transcript, end *messages.SetupEnd, err error) concern {
	switch {
	case end == nil:
		return failed(t, heard, say("setup_failed"), err)
	case err == nil && end.Open != "":
		return concern{Tone: watch, Text: sayKind("setup_open", end.Open)}
	case err == nil && end.Complete:
		return concern{Tone: sound, Text: say("setup_done")}
	case end.Saved:
		return concern{Tone: watch, Text: say("setup_partly"), Next: say("setup_partly_next")}
	}
	return failed(t, heard, say("setup_unsaved"), err)
}

func (s *Server) showKit(w http.ResponseWriter, r *http.Request) {
	s.serveKit(w, r, setup.LastKit(s.cfg.Home).Files())
}

// serveKit sends the kit's page, or its text. It can run nothing, and has no access to these pages.
func (s *Server) serveKit(w http.ResponseWriter, r *http.Request, files []string) {
	if len(files) == 0 {
		s.refuse(w, r, http.StatusNotFound, say("kit_gone"), nil)
		return
	}
	w.Header().Set("Content-Security-Policy", "sandbox allow-modals; default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'")
	http.ServeFile(w, r, files[0])
}
