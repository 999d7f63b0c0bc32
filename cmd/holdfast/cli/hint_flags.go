package cli

import (
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"holdfast/health/situation"
	"holdfast/internal/ident"
	"holdfast/internal/system/shell"
	"holdfast/node/nodehost"
	"holdfast/vault/local"
)

// HintFlags adds to the commands that a hint names the flags which they need in this run's
// situation: which of several vaults, which node's folder, which file of jobs, and how a machine
// without a usable device reaches the vault. Hints are written without these. Nil adds nothing.
type HintFlags struct {
	mu      sync.Mutex
	Running *cobra.Command // as typed; not a command that a job runs
	Reach   VaultReach
	told    situation.Told // without the kit's words
	outer   *HintFlags     // whose lock is used instead of mu, since cobra changes their common tree while it is read
}

// Apart returns hints for work that holdfast starts by itself. They take no flag from the typed command.
func (h *HintFlags) Apart() *HintFlags {
	apart := &HintFlags{outer: h}
	h.change(func() {
		if h.Running != nil {
			apart.Running = h.Running.Root()
		}
	})
	return apart
}

// VaultReach is how this machine gets at the vault that a run is about. Its fields are the
// values of flags, and empty where the flag is not needed.
type VaultReach struct {
	Name, ID   string // --vault; a guardian's machine knows only the ID
	Bootstrap  string
	Phrase     string // for a veto or an undo
	Key        string // a guardian's, in place of phrase
	KeyFile    string // for a guardian's commands, where this machine has not noted the key
	Deviceless bool   // even a list of requests needs phrase or key
	Visitor    bool   // this machine only guards or watches the vault
	Unguarded  bool   // only the owner can request a deletion
}

// begin notes the command that was typed.
func (h *HintFlags) begin(c *cobra.Command) {
	h.change(func() {
		if h.Running == nil {
			h.Running = c
		}
	})
}

// About notes which of this machine's vaults the run is about.
func (h *HintFlags) About(home local.Home, name string, id ident.CID) {
	var r VaultReach
	if names, _ := home.Names(); len(names) > 1 { // if they cannot be listed, the command fails for that
		r.Name, r.ID = name, id.String()
	}
	h.ReachedBy(func(old *VaultReach) { *old = r })
}

func (h *HintFlags) ReachedBy(edit func(*VaultReach)) { h.change(func() { edit(&h.Reach) }) }

// NeedWords notes that this machine's device cannot veto or undo, or with deviceless not even list requests.
func (h *HintFlags) NeedWords(deviceless bool) {
	h.ReachedBy(func(r *VaultReach) { r.Phrase, r.Deviceless = "KIT", deviceless })
}

func (h *HintFlags) change(do func()) {
	if h != nil && h.outer != nil {
		h.outer.change(do)
		return
	}
	if h != nil {
		h.mu.Lock()
		defer h.mu.Unlock()
		do()
	}
}

// Complete returns a text with the flags added to each command that it names.
func (h *HintFlags) Complete(text string) string {
	if !strings.Contains(text, "holdfast ") {
		return text
	}
	h.change(func() {
		if h.Running == nil {
			return
		}
		done := len(text)
		for _, c := range slices.Backward(CommandsIn(h.Running.Root(), text)) {
			if c.End <= done && c.Cmd.HasParent() && !slices.Contains(c.Args, "--help") && !c.needsValue() {
				text, done = text[:c.Start]+h.withFlags(c, text[c.Start:c.End])+text[c.End:], c.Start
			}
		}
	})
	return text
}

func (h *HintFlags) withFlags(c NamedCommand, line string) string {
	for _, f := range append(h.flagsFor(c.Cmd), h.ownersFlags(c)...) {
		flag := "--" + f.name
		given := " " + flag + " " + shell.Quote(f.value)
		switch {
		case f == defaultDir:
			line = strings.Replace(line, " --dir DIR", "", 1)
		case f.value == "" || c.Cmd.Flag(f.name) == nil:
		case slices.Contains(c.Args, flag):
			if f.name == "dir" {
				line = strings.Replace(line, " --dir DIR", given, 1)
			}
		case f.name == "dir" && strings.Contains(line, " --"): // first, as in the usage lines
			line = strings.Replace(line, " --", given+" --", 1)
		default:
			line += given
		}
	}
	return line
}

type flagValue struct{ name, value string }

// defaultDir stands for a --dir that is to be left out.
var defaultDir = flagValue{name: "dir"}

// nodeDir returns the --dir of the running command, if that is about a node on this machine.
func (h *HintFlags) nodeDir() []flagValue {
	f := h.Running.Flag("dir")
	switch {
	case f == nil || !IsUnder(h.Running, "node", "operator", "network"):
		return nil
	case nodehost.IsDefault(f.Value.String()):
		return []flagValue{defaultDir}
	}
	return []flagValue{{"dir", f.Value.String()}}
}

// flagsFor says which flags a named command needs, if it has them.
func (h *HintFlags) flagsFor(c *cobra.Command) []flagValue {
	r := h.Reach
	switch {
	case IsUnder(c, "node init", "network create", "network join", "vault create", "vault join", "vault list", "recover", "guardian init"): // they begin something else
		return nil
	case IsUnder(c, "offsite keep"): // a friend types it
		return nil
	case r.Visitor && IsUnder(c, "vault", "status"): // the owner types them, on a machine with other names and addresses
		return nil
	case IsUnder(c, "node", "network"), IsUnder(c, "operator certify") && IsUnder(h.Running, "node status", "node doctor"):
		return h.nodeDir()
	case IsUnder(c, "testnet"):
		return h.typed("dir", "testnet")
	case IsUnder(c, "run", "config", "schedule"): // the file names their vault
		return h.typed("config", "run", "config", "schedule", "doctor")
	case IsUnder(c, "guardian approve", "guardian veto", "guardian undo"):
		return []flagValue{{"key", r.KeyFile}, {"vault", r.ID}, {"bootstrap", r.Bootstrap}}
	case IsUnder(c, "guardian"):
		return []flagValue{{"vault", r.ID}, {"bootstrap", r.Bootstrap}}
	case IsUnder(c, "release veto", "release undo", "trash undo"), r.Deviceless && IsUnder(c, "release list", "release show", "trash list"):
		return []flagValue{{"phrase-file", r.Phrase}, {"key", r.Key}, {"vault", r.Name}, {"bootstrap", r.Bootstrap}}
	}
	return []flagValue{{"vault", r.Name}, {"bootstrap", r.Bootstrap}}
}

// typed returns a flag as it was given, if the running command is under one of the paths.
func (h *HintFlags) typed(name string, paths ...string) []flagValue {
	if f := h.Running.Flag(name); f != nil && f.Changed && IsUnder(h.Running, paths...) {
		return []flagValue{{name, f.Value.String()}}
	}
	return nil
}
