package web

import (
	"context"
	"crypto/rand"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"holdfast/app/invite"
	"holdfast/app/leaving"
	"holdfast/health/situation"
	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/internal/webpage"
	"holdfast/node"
	"holdfast/offsite/friend"
	"holdfast/recovery/settings"
	"holdfast/vault/guardian"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
	"holdfast/vault/restore"
	"holdfast/vault/view/tree"
	"holdfast/web/overview"
)

// Config says what a Server shows.
type Config struct {
	Home     local.Home
	NodeDir  string // where this machine's node would be
	JobsFile string // holdfast.toml; it need not exist
	Program  string // this program, which runs the jobs
	Language string // empty leaves the choice to the browser
	Vault    string // the name of the one that is shown first; may be empty

	News overview.NewsReader // may be nil

	// HoldStore starts this machine's store, and keeps it running until release is called. It may be nil.
	HoldStore func() (release func())
	// UnmountedBy returns the job that keeps a disk of a vault unmounted now. It may be nil.
	UnmountedBy func(vault string) (jobs.State, bool)
}

// library is a vault as the pages use it: see overview.Vault.
type library interface {
	Recall() (overview.Facts, bool)
	Gather(context.Context) (overview.Facts, error)
	Machines(context.Context) ([]settings.Machine, error)
	WhatIf(ctx context.Context, operators []string) (overview.Loss, error)
	Tree(context.Context) (*tree.Tree, error)
	History(ctx context.Context, path string) (overview.History, error)
	Deleted(ctx context.Context, since time.Time) (overview.Deleted, error)
	Restore(context.Context, overview.Restoring) (restore.Verdict, error)
	InviteGuardian(ctx context.Context, name string, old []string) (invite.Invitation, error)
	Stored(context.Context) (overview.Stored, error)
	Changes(ctx context.Context, bucket string, span time.Duration) (overview.Changes, error)
	Endpoint(context.Context) string
	ResumeGateway(context.Context) (installed bool, err error)
}

// Server is the pages, and the work that they have started.
type Server struct {
	cfg    Config
	secret string
	voices map[string]*voice
	work   bg.Group
	node   slot[node.Status]

	network  slot[participantsView]
	learned  slot[[]invite.Learned]
	invited  slot[[]invite.Invitation]
	kept     slot[friend.Survey]
	leaving  slot[leaving.Progress]
	store    storeHold
	wizard   wizard
	recovery recovery
	actions  []action
	posting  sync.Mutex // one step of an action is taken at a time

	now     func() time.Time
	names   func() ([]string, error)
	open    func(name string) library
	askNode func(context.Context, string) (node.Status, error)

	askStore   func(vault string) situation.Store
	askNetwork func(context.Context) (participantsView, error)
	askLeaving func(context.Context) (leaving.Progress, error)
	listWards  func() ([]guardian.Guarded, error)
	openWard   func(ident.CID) ward

	mu       sync.Mutex
	language string // that was chosen
	vaults   map[string]*vaultState
	guarding map[ident.CID]*wardState
	tasks    map[taskKey]*task
	attempts map[taskKey]attempt // the last one of each action
}

// New returns a Server with a new secret. The error is language.ErrUnknown for an unknown language.
func New(cfg Config) (*Server, error) {
	store := guardian.StoreIn(cfg.Home.Dir)
	s := &Server{
		cfg: cfg, secret: strings.ToLower(rand.Text()), vaults: map[string]*vaultState{}, tasks: map[taskKey]*task{},
		attempts: map[taskKey]attempt{}, actions: actions(), store: storeHold{take: cfg.HoldStore},

		now: wallClock, askLeaving: cfg.lookAtLeaving,
		names: cfg.Home.Names, askNode: node.Ask,
		open: func(name string) library { return overview.Vault{Home: cfg.Home, Name: name, News: cfg.News} },

		askNetwork: cfg.lookAtNetwork, listWards: store.List, guarding: map[ident.CID]*wardState{},
		askStore: func(name string) situation.Store { return situation.OfProfile(cfg.Home, name) },
		openWard: func(id ident.CID) ward { return overview.Guarded{Home: cfg.Home, Store: store, Vault: id} },
	}
	var err error
	if s.voices, err = loadVoices(s.root()); err != nil || cfg.Language == "" {
		return s, err
	}
	return s, s.choose(cfg.Language)
}

// wallClock also counts a laptop's sleep.
func wallClock() time.Time { return time.Now().Round(0) }

// root begins the path of every page.
func (s *Server) root() string { return "/" + s.secret }

// URL is the address of the pages. It lets any user of this machine read every file, and run jobs.
func (s *Server) URL(l net.Listener) string { return "http://" + l.Addr().String() + s.root() + "/" }

// Serve answers until ctx ends. It then stops restores, and waits for the jobs that it has started.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	s.useStore()() // so that the first page finds it running
	s.work.Go("let go of an idle store", s.watchIdleness)
	defer s.store.letGo()
	defer s.close()
	return webpage.Serve(ctx, l, s.guard(s.routes()))
}

func (s *Server) close() {
	_ = s.work.Close(context.Background()) // fails only with its context
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, v := range s.vaults {
		if t := v.tree.peek().Value; t != nil {
			t.Close()
		}
	}
}

func (s *Server) routes() http.Handler {
	mux := http.NewServeMux()
	s.eachRoute(func(method, path string, h http.HandlerFunc) { mux.Handle(method+" "+s.root()+path, h) })
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer s.useStore()()
		mux.ServeHTTP(w, r)
	})
}

// eachRoute lists all pages and actions. Only a POST changes anything.
func (s *Server) eachRoute(handle func(method, path string, h http.HandlerFunc)) {
	handle("GET", "/{$}", s.showHome)
	handle("GET", "/assets/{name}", serveAsset)
	handle("POST", "/language", s.switchLanguage)
	handle("GET", "/node", s.showNode)
	handle("POST", "/node/check", s.checking(s.expireNode))
	handle("GET", "/kept", s.showKept)
	handle("POST", "/kept/check", s.checking(s.kept.expire))
	handle("GET", "/vault/{vault}/{$}", s.inVault(s.showOverview))
	handle("POST", "/vault/{vault}/check", s.inVault(s.checkAgain))
	handle("GET", "/vault/{vault}/snapshots", s.inVault(s.showSnapshots))
	handle("GET", "/vault/{vault}/kit", s.inVault(s.showKeptKit))
	handle("GET", "/vault/{vault}/files", s.inVault(s.showFiles))
	handle("GET", "/vault/{vault}/download", s.inVault(s.download))
	handle("GET", "/vault/{vault}/deleted", s.inVault(s.showDeleted))
	handle("GET", "/vault/{vault}/versions", s.inVault(s.showVersions))
	handle("GET", "/vault/{vault}/restore", s.inVault(s.showRestore))
	handle("POST", "/vault/{vault}/restore", s.inVault(s.startRestore))
	handle("GET", "/vault/{vault}/jobs", s.inVault(s.showJobs))
	handle("POST", "/vault/{vault}/jobs", s.inVault(s.startJobs))
	handle("GET", "/vault/{vault}/buckets", s.inVault(s.showBuckets))
	handle("GET", "/vault/{vault}/changes", s.inVault(s.showChanges))
	handle("GET", "/vault/{vault}/deletions", s.inVault(s.showDeletions))
	handle("GET", "/vault/{vault}/people", s.inVault(s.showPeople))
	handle("POST", "/vault/{vault}/invitation", s.inVault(s.manageCandidate))
	for _, a := range s.actions {
		s.serveAction(handle, a)
	}
	handle("GET", "/start", s.showStart)
	handle("GET", "/guard", s.showGuardian)
	handle("POST", "/guard", s.acceptInvitation)
	handle("POST", "/guard/check", s.checking(s.expireWards))
	handle("GET", "/guard/{vault}/{$}", s.inWard(s.showDocket))
	handle("POST", "/guard/{vault}/{$}", s.inWard(s.decide))
	handle("POST", "/guard/{vault}/check", s.inWard(s.checkWard))
	handle("GET", "/guard/{vault}/mail", s.inWard(s.showMail))
	handle("POST", "/guard/{vault}/mail", s.inWard(s.setMail))
	handle("POST", "/guard/{vault}/mail/codes", s.inWard(s.confirmMail))
	handle("GET", "/guard/{vault}/recovery", s.inWard(s.showAssist))
	handle("POST", "/guard/{vault}/recovery", s.inWard(s.beginAssist))
	handle("POST", "/guard/{vault}/recovery/share", s.inWard(s.giveShare))
	handle("GET", "/setup", s.showSetup)
	handle("GET", "/setup/kit", s.showKit)
	handle("POST", "/setup/back", s.stepBack)
	handle("POST", "/setup/invitation", s.readInvitation)
	handle("POST", "/setup/join", s.joinNetwork)
	handle("POST", "/setup/folders", s.chooseFolders)
	handle("POST", "/setup/guardian", s.manageGuardian)
	handle("POST", "/setup/guardians", s.chooseGuardians)
	handle("POST", "/setup/operators", s.chooseOperators)
	handle("POST", "/setup/run", s.runSetup)
	handle("GET", "/recover", s.showRecover)
	handle("POST", "/recover", s.recoverByKit)
	handle("POST", "/recover/line", s.addHelper)
	handle("POST", "/recover/guardians", s.recoverByGuardians)
}

// showHome leads to the first thing that this machine has.
func (s *Server) showHome(w http.ResponseWriter, r *http.Request) {
	names, err := s.names()
	wards, damaged := s.wards()
	switch {
	case err != nil:
		s.refuse(w, r, http.StatusInternalServerError, say("home_unread"), err)
	case s.cfg.Vault != "":
		http.Redirect(w, r, s.vaultURL(s.cfg.Vault)+"/", http.StatusSeeOther)
	case len(names) > 0:
		http.Redirect(w, r, s.vaultURL(names[0])+"/", http.StatusSeeOther)
	case len(wards) == 1 && damaged == nil:
		http.Redirect(w, r, wards[0].url+"/", http.StatusSeeOther)
	case len(wards) > 0 || damaged != nil || len(s.people().Pending()) > 0:
		http.Redirect(w, r, s.root()+"/guard", http.StatusSeeOther)
	case len(s.people().Invited()) > 0:
		http.Redirect(w, r, s.root()+"/setup", http.StatusSeeOther)
	case s.hasNode():
		http.Redirect(w, r, s.root()+"/node", http.StatusSeeOther)
	case s.keepsCopies():
		http.Redirect(w, r, s.root()+"/kept", http.StatusSeeOther)
	default:
		s.showStart(w, r)
	}
}

func (s *Server) showStart(w http.ResponseWriter, r *http.Request) {
	s.render(w, r, page{Template: "welcome", Title: say("welcome_title"), Place: s.root() + "/start"})
}
