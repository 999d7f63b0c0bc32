package cli

import (
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"holdfast/health/situation"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/node/nodehost"
	"holdfast/recovery/settings"
	"holdfast/vault/local"
)

// HintFlags adds to the commands that a hint names the flags which they need in this run's
// situation: which of several vaults, which node's folder, which file of jobs, and how a machine
// without a usable device reaches the vault. Hints are written without these. Nil adds nothing.
type HintFlags struct {
	mu      sync.Mutex
	Running *cobra.Command // as typed; not a command that a job runs
	Reach   VaultReach
	Listing remedy.Command // if not nil, it is named in place of holdfast snapshots, which needs the nodes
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

// Complete returns a command with the flags that it needs.
func (h *HintFlags) Complete(line remedy.Command) remedy.Command {
	h.change(func() {
		if h.Running == nil {
			return
		}
		if h.Listing != nil && slices.Equal(line, remedy.Command{"snapshots"}) {
			line = h.Listing
			return
		}
		c := named(h.Running.Root(), line)
		if !c.HasParent() || slices.Contains(line, "--help") || lacksValue(c, line) {
			return
		}
		for _, f := range append(h.flagsFor(c), h.ownersFlags(c, line)...) {
			line = f.addTo(c, line)
		}
	})
	return line
}

// named returns the command whose words a line begins with.
func named(c *cobra.Command, line remedy.Command) *cobra.Command {
	for _, word := range line {
		at := slices.IndexFunc(c.Commands(), func(below *cobra.Command) bool { return below.Name() == word })
		if at < 0 {
			break
		}
		c = c.Commands()[at]
	}
	return c
}

// lacksValue reports whether a line ends with a flag that would take the next word as its value.
func lacksValue(c *cobra.Command, line remedy.Command) bool {
	name, isFlag := strings.CutPrefix(line[len(line)-1], "--")
	f := c.Flag(name)
	return isFlag && f != nil && f.NoOptDefVal == ""
}

// addTo gives a line the flag, if its command has it and the line does not. A node's folder replaces the placeholder DIR.
func (f flagValue) addTo(c *cobra.Command, line remedy.Command) remedy.Command {
	line = slices.Clone(line)
	flag := "--" + f.name
	end := len(line)
	if at := slices.Index(line, "--"); at >= 0 {
		end = at
	}
	at := slices.Index(line[:end], flag)
	hasPlaceholder := at >= 0 && slices.Equal(line[at:min(at+2, end)], []string{"--dir", "DIR"})
	switch {
	case hasPlaceholder && f == defaultDir:
		return slices.Delete(line, at, at+2)
	case f.value == "", c.Flag(f.name) == nil:
		return line
	case hasPlaceholder:
		return slices.Replace(line, at, at+2, flag, f.value)
	case at >= 0:
		return line
	}
	firstFlag := slices.IndexFunc(line, func(word string) bool { return strings.HasPrefix(word, "--") })
	if f.name == "dir" && firstFlag >= 0 { // as in the usage lines
		end = firstFlag
	}
	return slices.Insert(line, end, flag, f.value)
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

// NoteKit keeps the copies that a kit names.
func (h *HintFlags) NoteKit(k local.Kit) {
	h.change(func() { h.told.Kit = local.Kit{Vault: k.Vault, Copies: k.Copies} })
}

// NoteSettings keeps settings that were read without a profile.
func (h *HintFlags) NoteSettings(machines []settings.Machine) {
	h.change(func() { h.told.Machines = machines })
}
