package jobcmd

import (
	"errors"
	"fmt"
	"runtime"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/bucket/accesskeys"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/health/doctor"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/node"
	"holdfast/node/volume"
	"holdfast/vault/local"
	"holdfast/vault/view/mount"
)

func (w Work) DoctorCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "doctor", Short: "check that this machine is set up well for backups", Args: cli.Exactly(0),
		Long: "Checks the keys, cache, members, clock, grant and quota of every vault on this machine, or of the one\n" +
			"named by --vault. Then looks for recovery kits on the disk and in snapshots, and checks FUSE and the jobs.\n" +
			"Each problem comes with the next step. Exits with 1 if a check is bad; warnings leave the exit code at 0.\n" +
			"It also lists what holdfast status would call for attention; lost or damaged data is bad.",
		Example: "  holdfast doctor\n  holdfast doctor --vault shop --json",
		RunE: func(c *cobra.Command, _ []string) error {
			h, err := cli.Home()
			if err != nil {
				return err
			}
			e := &examination{work: w, a: a, home: h, onDisk: findKits(c.Context(), h)}
			if files, err := FindJobs(c); err == nil { // the check of the jobs reports that
				e.config = files.Config
			}
			e.vaults(c.Context())
			e.kits()
			e.fuse()
			e.jobs(c)
			if err := c.Context().Err(); err != nil {
				return err
			}
			return a.Written(e.end(), remedy.Stepf("free some space and run %v again", remedy.Command{"doctor"}))
		},
	}
	unattended.ConfigFlag(c.PersistentFlags(), new(string))
	return c
}

// examination prints findings as they are made.
type examination struct {
	work   Work
	a      *cli.App
	home   local.Home
	config string // holdfast.toml
	vault  string // that is being checked
	alone  bool   // it has only this machine's store
	onDisk doctor.Kits
	found  []vaultFinding
}

type vaultFinding struct {
	node.Finding
	Vault string `json:"vault,omitempty"`
}

func (e *examination) note(result node.Result, check string, hint remedy.Remedy, format string, args ...any) {
	f := node.Finding{Check: check, Result: result, Text: prose.OneLine(fmt.Sprintf(format, args...))}.With(hint.Each(e.a.Hints.Complete))
	e.found = append(e.found, vaultFinding{f, e.vault})
	if f.Text = prose.Cut(f.Text, 400); e.vault != "" {
		f.Text = e.vault + ": " + f.Text
	}
	thisnode.PrintDiagnosis(e.a, f)
}

func (e *examination) good(check, format string, args ...any) {
	e.note(node.Good, check, remedy.Remedy{}, format, args...)
}

// failed notes an error with the hint that any command would give.
func (e *examination) failed(check string, err error) {
	hint := exit.Explain(err).Hint
	if exit.PlanOf(err).Has(exit.FixCause) {
		hint = remedy.Planf("fix the cause, then run %v again", remedy.Command{"doctor"})
	}
	e.note(node.Bad, check, remedy.Stepf("%v", hint), "%v", err)
}

// doctorMessage is printed by doctor at its end.
type doctorMessage struct {
	Result node.Result    `json:"result"` // the worst of the checks
	Checks []vaultFinding `json:"checks"` // what each check has found
}

func (doctorMessage) MessageType() string { return "doctor" }

func (e *examination) end() error {
	var all []node.Finding
	for _, f := range e.found {
		all = append(all, f.Finding)
	}
	worst := node.Worst(all)
	e.a.Record(doctorMessage{worst, e.found})
	switch worst {
	case node.Bad:
		return exit.WithRemedy(errors.New("a problem endangers this machine's backups"), exit.Failed, remedy.Stepf("fix the checks marked bad, then run %v again", remedy.Command{"doctor"}))
	case node.Dubious:
		e.a.Say("this machine can work; see the warnings above")
	default:
		e.a.Say("no problem found")
	}
	return nil
}

func (e *examination) keys() {
	found, err := doctor.Exposures(e.home, e.vault)
	ofCopies := exposed(offsiteKeys(e.home, e.vault))
	found = append(found, ofCopies...)
	for _, x := range found {
		hint := remedy.Stepf("chmod go-rwx %s; if the keys may have been copied: %v",
			shell.Quote(x.Path), remedy.Command{"vault", "device", "revoke", "DEVICE", "--phrase-file", "KIT"})
		switch {
		case x.Modeless:
			hint = remedy.Stepf("this disk has no file modes: move %s to one that has, and set %s", e.home.Dir, cli.EnvHome)
		case x.Path == e.home.AccessKeyFile(e.vault):
			hint = remedy.Stepf("chmod go-rwx %s; if the keys may have been copied, replace each: %v", shell.Quote(x.Path), remedy.Command{"s3", "key", "remove", "NAME"})
		case x.Path == accesskeys.TokenFile(e.home.VaultDir(e.vault)):
			hint = remedy.Stepf("chmod go-rwx %s; if the tokens may have been copied, replace each: %v", shell.Quote(x.Path), remedy.Command{"ipfs", "token", "remove", "NAME"})
		case slices.Contains(ofCopies, x):
			hint = remedy.Stepf("chmod go-rwx %s; if the key may have been copied, replace it at the provider, then: %v",
				shell.Quote(x.Path), remedy.Command{"offsite", "add", "ADDRESS", "--key-file", "FILE"})
		case x.Path == e.home.GatewayFile(e.vault):
			hint = remedy.Stepf("restart the gateway, which then writes a new file")
		}
		e.note(node.Bad, "keys", hint, "%s is open to other users (mode %04o)", x.Path, uint32(x.Mode))
	}
	switch {
	case err != nil:
		e.failed("keys", err)
	case runtime.GOOS == "windows":
		e.note(node.Skipped, "keys", remedy.Stepf("icacls %s", shell.Quote(e.home.Dir)), "readable; access lists are not checked")
	case len(found) == 0:
		e.good("keys", "readable by their owner alone")
	}
}

func (e *examination) cache(dir string) {
	const elsewhere = ", or set " + cli.EnvCache + " to another folder"
	size, err := doctor.TryCache(dir)
	switch free := volume.FreeOnDisk(dir); {
	case err != nil:
		e.note(node.Bad, "cache", remedy.Stepf("make %s writable for this user%s", dir, elsewhere), "%v", err)
	case free < doctor.CacheRoom:
		e.note(node.Dubious, "cache", remedy.Stepf("free some space%s", elsewhere), "only %s free in %s", prose.FormatSize(free), e.home.Cache)
	default:
		e.good("cache", "%s in %s, %s free", prose.FormatSize(size), e.home.Cache, prose.FormatSize(free))
	}
}

func (e *examination) fuse() {
	switch err := mount.Available(); {
	case err == nil:
		e.good("fuse", "installed")
	case runtime.GOOS == "windows":
		e.note(node.Skipped, "fuse", remedy.Stepf("use %v instead of mount", remedy.Command{"browse"}), "%v", err)
	default:
		e.note(node.Dubious, "fuse", remedy.Stepf("only mount needs it: install fuse3 or macFUSE, or use %v", remedy.Command{"browse"}), "%v", err)
	}
}
