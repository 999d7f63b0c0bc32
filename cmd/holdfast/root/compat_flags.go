package root

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault/catalog"
)

// resticVerb reports whether restic has a command of this name.
func resticVerb(name string) bool {
	return slices.Contains([]string{
		"backup", "snapshots", "restore", "check", "ls", "find", "diff", "stats", "forget", "dump", "tag", "rewrite", "mount",
		"version", "unlock", "prune", "init", "cat",
	}, name)
}

// foreignFlags are flags of restic that holdfast does not act on. Only those that cannot change what is
// stored or restored pass in silence.
type foreignFlags struct {
	verb    string // empty: all
	names   string // NAME or NAME,LETTER; followed by = if it takes a value
	why     string // empty: nothing is said
	refused bool
}

func allForeignFlags() []foreignFlags {
	return []foreignFlags{
		{names: "password-file,p= password-command= key-hint= insecure-no-password no-lock no-cache cache-dir= cleanup-cache no-extra-verify"},
		{names: "cacert= tls-client-cert= insecure-tls http-user-agent= stuck-request-timeout="},
		{verb: "backup", names: "compression= pack-size= option,o=", why: "holdfast chooses how data is compressed, packed and sent"},
		{names: "compression= pack-size= option,o="},
		{verb: "backup", names: "parent= group-by,g=", why: "files are compared with this device's last snapshot of the same host and paths"},
		{verb: "backup", names: "ignore-inode ignore-ctime", why: "a file with another inode or ctime is read again, and only new data is stored"},
		{verb: "backup", names: "skip-if-unchanged", why: "a snapshot is made even if nothing has changed"},
		{verb: "backup", names: "exclude-cloud-files", why: "files that are only in a cloud are never fetched, and are listed as unread"},
		{verb: "backup", names: "time=", why: "the members certify a snapshot's time; holdfast import restic keeps earlier times", refused: true},
		{verb: "backup", names: "with-atime", why: "access times are not stored", refused: true},
		{verb: "backup", names: "use-fs-snapshot", why: "make the shadow copy first, and back up its path", refused: true},
		{verb: "restore", names: "include-xattr= exclude-xattr=", why: "all extended attributes are restored", refused: true},
		{verb: "find", names: "blob tree pack show-pack-id", why: "a vault has none of restic's blob, tree or pack IDs; search by name, or run holdfast check to find damage", refused: true},
		{verb: "forget", names: "compact,c"},
		{verb: "forget", names: "max-unused= max-repack-size= repack-cacheable-only repack-small repack-uncompressed repack-smaller-than=", why: "forget does not repack; holdfast compact does"},
		{verb: "forget", names: "unsafe-allow-remove-all", why: "the newest snapshot of a source is deleted only by its ID", refused: true},
		{verb: "prune", names: "dry-run,n max-unused= max-repack-size= repack-cacheable-only repack-small repack-uncompressed repack-smaller-than="},
		{verb: "unlock", names: "remove-all"},
		{verb: "init", names: "repository-version="},
		{verb: "check", names: "with-cache check-unused"},
		{verb: "check", names: "host,H= path= tag=", why: "the whole vault is checked"},
	}
}

// acceptRestic adds restic's flags to a verb, hidden. Names and letters that the verb has keep their meaning.
func acceptRestic(a *cli.App, c *cobra.Command) {
	if !resticVerb(c.Name()) {
		return
	}
	if f := c.Flags().Lookup("host"); f != nil {
		if strict, ok := f.Value.(cli.NotEmpty); ok {
			f.Value = notEmptyHost{strict, a}
		}
	}
	checkEmptyTags := acceptEmptyTags(a, c)
	extra, foreign := pflag.NewFlagSet("", pflag.ContinueOnError), map[string]foreignFlags{}
	repo, repoFile := extra.StringP("repo", "r", "", ""), extra.String("repository-file", "", "")
	for _, f := range []*pflag.Flag{extra.Lookup("repo"), extra.Lookup("repository-file")} {
		f.Value = cli.NotEmpty{Value: f.Value}
	}
	extra.CountVarP(&a.Verbose, "verbose", "v", "")
	extra.Var(cli.ResticRate{LineRate: &a.Up, App: a}, "limit-upload", "")
	extra.Var(cli.ResticRate{LineRate: &a.Down, App: a}, "limit-download", "")
	for _, group := range allForeignFlags() {
		if group.verb == "" || group.verb == c.Name() {
			group.define(extra, foreign)
		}
	}
	extra.VisitAll(func(f *pflag.Flag) {
		if c.Flags().Lookup(f.Name) != nil {
			delete(foreign, f.Name)
			return
		}
		if f.Hidden = true; c.Flags().ShorthandLookup(f.Shorthand) != nil {
			f.Shorthand = ""
		}
		c.Flags().AddFlag(f)
	})
	if c.Name() == "version" { // it works whatever repository the environment names
		return
	}
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := cmp.Or(checkEmptyTags(), tellForeign(a, c.Flags(), foreign), vaultFromRepo(a, *repo, *repoFile), hostFromRestic(a, c, args)); err != nil {
			return err
		}
		return run(c, args)
	}
}

func (g foreignFlags) define(flags *pflag.FlagSet, byName map[string]foreignFlags) {
	for spec := range strings.FieldsSeq(g.names) {
		spec, valued := strings.CutSuffix(spec, "=")
		name, letter, _ := strings.Cut(spec, ",")
		if flags.Lookup(name) != nil {
			continue
		}
		if byName[name] = g; valued {
			flags.StringP(name, letter, "", "")
		} else {
			flags.BoolP(name, letter, false, "")
		}
	}
}

func tellForeign(a *cli.App, flags *pflag.FlagSet, foreign map[string]foreignFlags) (err error) {
	flags.Visit(func(f *pflag.Flag) {
		switch g := foreign[f.Name]; {
		case g.why == "" || f.Value.String() == f.DefValue || f.Name == "compression" && f.Value.String() == "auto":
		case g.refused:
			err = exit.WithHint(fmt.Errorf("--%s is not supported: %s", f.Name, g.why), exit.Usage, "run the command without that flag")
		default:
			a.WarnNoEffect(f.Name, g.why)
		}
	})
	return err
}

// vaultFromRepo takes restic's repository for the name of a vault. Ignoring it would send a script's
// two copies to one place.
func vaultFromRepo(a *cli.App, repo, file string) error {
	if repo+file == "" && a.LikeRestic() && a.VaultRef() == "" {
		repo, file = os.Getenv("RESTIC_REPOSITORY"), os.Getenv("RESTIC_REPOSITORY_FILE")
	}
	if repo != "" && file != "" || repo+file != "" && a.Vault != "" {
		return exit.Usagef("give only one of --vault, --repo and --repository-file")
	}
	if file != "" {
		p, err := typed.ReadFile(file, cli.MaxTyped)
		if err != nil {
			return exit.BadValue("repository-file", err)
		}
		if repo = strings.TrimSpace(typed.Text(p)); repo == "" {
			return exit.BadValuef("repository-file", "%s is empty", file)
		}
	}
	if strings.ContainsAny(repo, `/\:`) { // not shown: a URL may hold a password
		return exit.WithRemedy(errors.New("the repository is given as a path or URL, and not as the name of a vault"), exit.NoVault,
			remedy.Stepf("set --repo or RESTIC_REPOSITORY to a name from %v", remedy.Command{"vault", "list"}))
	}
	a.Vault = cmp.Or(repo, a.Vault)
	return nil
}

// hostFromRestic makes RESTIC_HOST the default of --host.
func hostFromRestic(a *cli.App, c *cobra.Command, args []string) error {
	host, f := os.Getenv("RESTIC_HOST"), c.Flags().Lookup("host")
	if !a.LikeRestic() || host == "" || f == nil || f.Changed || !needsHost(c, args) {
		return nil
	}
	return cli.TypedError(c.Flags().Set("host", host))
}

// notEmptyHost is a --host whose empty value cancels RESTIC_HOST with --compat restic. Verbs that change
// something take it only if there is one to cancel: otherwise it is more likely an unset shell variable.
type notEmptyHost struct {
	cli.NotEmpty
	app *cli.App
}

// Set reads what was typed.
func (h notEmptyHost) Set(text string) error {
	changes := slices.Contains([]string{"forget", "rewrite", "tag", "restore"}, h.app.Verb)
	if text == "" && h.app.LikeRestic() && (!changes || os.Getenv("RESTIC_HOST") != "") {
		return nil
	}
	return h.NotEmpty.Set(text)
}

// needsHost is false if a command line leaves no snapshot to choose. A default host would then hide
// those that it names by ID, or be refused beside them.
func needsHost(c *cobra.Command, args []string) bool {
	switch c.Name() {
	case "backup", "mount":
		return true
	case "ls", "dump": // paths follow
		args = args[:min(1, len(args))]
	case "find":
		args, _ = c.Flags().GetStringArray("snapshot") // without any, the host applies
	case "tag":
		if log, _ := c.Flags().GetBool("log"); log {
			return false
		}
	}
	return len(args) == 0 || slices.ContainsFunc(args, func(arg string) bool {
		ref, _ := snaps.SplitRef(arg)
		return ref == catalog.Latest
	})
}

// verbFirst moves one of restic's verbs in front of its flags, since cobra would take it for the value
// of the last one. It also reads --compat, on which the meaning of other flags depends.
func verbFirst(a *cli.App, root *cobra.Command, args []string) []string {
	for _, c := range root.Commands() {
		if !resticVerb(c.Name()) || !slices.Contains(args, c.Name()) {
			continue
		}
		probe, chosen := pflag.NewFlagSet("", pflag.ContinueOnError), a.Compat
		probe.SetOutput(io.Discard)
		probe.AddFlagSet(c.Flags())
		probe.AddFlagSet(c.PersistentFlags())
		probe.AddFlagSet(root.PersistentFlags())
		note := func(f *pflag.Flag, value string) error {
			if f.Name == "compat" {
				return chosen.Set(value)
			}
			return nil
		}
		probe.SetInterspersed(false)
		if probe.ParseAll(args, note) != nil || probe.Arg(0) != c.Name() || probe.ArgsLenAtDash() >= 0 {
			continue
		}
		at := len(args) - probe.NArg()
		probe.SetInterspersed(true)
		_ = probe.ParseAll(args, note) // cobra reports any error
		a.Verb, a.Compat = c.Name(), chosen
		return slices.Concat(args[at:at+1], args[:at], args[at+1:])
	}
	return args
}
