package servecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/messages"
	"holdfast/bucket/accesskeys"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/s3key"
)

const (
	noDerivedLocks = "no-derived-locks"
	// keyLockTime is how long a change of the keys waits for another one.
	keyLockTime = 30 * time.Second
	maxSecret   = 4 << 10
	idNames     = "AWS_ACCESS_KEY_ID MINIO_ROOT_USER"
	// secretNames are what the AWS tools, rclone, s3cmd and MinIO call the secret.
	secretNames = "AWS_SECRET_ACCESS_KEY AWS_SECRET_KEY SecretAccessKey secret_access_key secret_key secretKey " +
		"MINIO_SECRET_KEY MINIO_ROOT_PASSWORD"
)

func messageOf(k accesskeys.Key) messages.AccessKey {
	m := messages.AccessKey{Name: k.Name, ID: k.ID, Allow: []string{}, CreateBuckets: k.CreateBuckets, Revoked: k.Revocations(), NoDerivedLocks: k.NoDerivedLocks}
	for _, r := range k.Rights {
		m.Allow = append(m.Allow, r.String())
	}
	return m
}

// rights returns what a key may do, as the flags of key add say it.
func rightsOf(m messages.AccessKey) string {
	all := append([]string{}, m.Allow...)
	if m.CreateBuckets {
		all = append(all, "create-buckets")
	}
	if m.NoDerivedLocks {
		all = append(all, noDerivedLocks)
	}
	return cmp.Or(strings.Join(all, " "), "none")
}

func keyCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "key", Short: "manage the access keys of S3 clients",
		Long:    "Access keys are kept on this machine, beside the vault's profile. A running gateway applies a change\nat once, also to running uploads.",
		Example: "  holdfast s3 key add shop --allow all:photos\n  holdfast s3 key list",
	}
	c.AddCommand(keyAdd(a), keyList(a), keyChange(a), keyRemove(a), keyDerive(a), keyRevoke(a))
	return cli.Group(c)
}

// newKey has the flags of key add.
type newKey struct {
	allow      []string
	create     bool
	noLocks    bool
	id, secret string
}

func keyAdd(a *cli.App) *cobra.Command {
	var f newKey
	var forLog logKeyFlags
	c := &cobra.Command{
		Use: "add NAME", Short: "make an access key, and print it once", Args: cli.Exactly(1),
		Long: "A right is ACTIONS[:BUCKET[/PREFIX]]. The actions are read, list, write, delete and admin, or all;\n" +
			"none implies another. Without --allow and --create-buckets, the key may do everything.",
		Example: "  holdfast s3 key add shop --allow all:photos\n  holdfast s3 key add website --allow read,list:photos/public/\n" +
			"  holdfast s3 key add postgresql --for-log > log-key.toml",
		RunE: func(c *cobra.Command, args []string) error {
			if forLog.isAsked {
				r, err := forLog.request(c, args[0])
				if err != nil {
					return err
				}
				return addLogKey(c.Context(), a, r)
			}
			if forLog.endpoint != "" || forLog.quota != "" { // the key would get all rights
				return exit.Usagef("--endpoint and --quota need --for-log")
			}
			k, err := f.key(a, args[0])
			if err != nil {
				return err
			}
			config, err := gateways.Config(a)
			if err != nil {
				return err
			}
			if f.id == "" {
				err = addKey(c.Context(), config, k)
			} else {
				err = readdKey(c.Context(), a, config, k, len(f.allow) > 0 || f.create)
			}
			if err != nil {
				return err
			}
			running, _ := gateway.Running(c.Context(), config.Home, config.Name)
			if f.secret != "" {
				k.Secret = ""
			}
			return printKey(a, k, cmp.Or(running.Doors[gateway.S3Door], "http://"+gateway.S3Listen))
		},
	}
	f.rightsFlags(c)
	forLog.add(c)
	c.Flags().StringVar(&f.id, "id", "", "with --secret-file: keep this access key ID of another service (default: a random one)")
	c.Flags().StringVar(&f.secret, "secret-file", "", "with --id: `file` with the secret to keep; - for standard input")
	return c
}

func (f *newKey) rightsFlags(c *cobra.Command) {
	c.Flags().StringArrayVar(&f.allow, "allow", nil, "a `right`, such as read,write:photos/2026/; can be repeated")
	c.Flags().BoolVar(&f.create, "create-buckets", false, "let the key create buckets, and do everything in those")
	c.Flags().BoolVar(&f.noLocks, noDerivedLocks, false, "deny its derived keys any lock beyond a bucket's default; =false allows them")
}

func keyChange(a *cli.App) *cobra.Command {
	var f newKey
	c := &cobra.Command{
		Use: "change NAME --allow RIGHT", Short: "replace the rights of an access key", Args: cli.Exactly(1),
		Long: "Name all rights that the key is to have. It keeps its ID, its secret and the revocations of its derived keys.\n" +
			"--no-derived-locks changes only when it is given, and alone it leaves the rights as they are.",
		Example: "  holdfast s3 key change platform --allow all:shops --allow all:invoices",
		RunE: func(c *cobra.Command, args []string) error {
			setsRights := len(f.allow) > 0 || f.create
			setsLocks := c.Flags().Changed(noDerivedLocks)
			if !setsRights && !setsLocks {
				return exit.Usagef("--allow or --create-buckets is needed, or --no-derived-locks")
			}
			k, err := f.key(a, args[0])
			if err != nil {
				return err
			}
			config, err := gateways.Config(a)
			if err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(c.Context(), keyLockTime)
			defer cancel()
			change := func(stored *accesskeys.Key) {
				if setsRights {
					stored.Rights, stored.CreateBuckets = k.Rights, k.CreateBuckets
				}
				if setsLocks {
					stored.NoDerivedLocks = f.noLocks
				}
			}
			if k, err = accesskeys.Change(ctx, config.Home.AccessKeyFile(config.Name), args[0], change); err == nil {
				printKeys(a, []accesskeys.Key{k})
			}
			return explainKeys(err)
		},
	}
	f.rightsFlags(c)
	return c
}

func (f *newKey) key(a *cli.App, name string) (accesskeys.Key, error) {
	k := accesskeys.Generate(name)
	k.NoDerivedLocks = f.noLocks
	for _, text := range f.allow {
		r, err := accesskeys.ParseRight(text)
		if err != nil {
			return k, exit.BadValue("allow", err)
		}
		k.Rights = append(k.Rights, r)
	}
	if k.CreateBuckets = f.create; len(f.allow) == 0 && !f.create {
		k = withAllRights(k)
	}
	if (f.id == "") != (f.secret == "") {
		return k, exit.Usagef("--id and --secret-file are needed together")
	}
	if f.id != "" {
		var err error
		if k.Secret, err = readSecret(a, f.secret); err != nil {
			return k, err
		}
		k.ID, _ = typed.Secret([]byte(f.id), strings.Fields(idNames)...) // an empty ID is refused below
	}
	if _, err := accesskeys.NewSet(k); err != nil {
		return k, exit.UsageError(err)
	}
	return k, nil
}

func withAllRights(k accesskeys.Key) accesskeys.Key {
	k.Rights, k.CreateBuckets = []accesskeys.Right{{Actions: accesskeys.All}}, true
	return k
}

func readSecret(a *cli.App, path string) (secret string, err error) {
	data, err := readInput(a, path, maxSecret)
	if err == nil {
		secret, err = typed.Secret(data, strings.Fields(secretNames)...)
	}
	if err != nil {
		return "", exit.BadValue("secret-file", err)
	}
	if strings.ContainsAny(strings.TrimRight(secret, "="), " \t=\"'") {
		a.Warn("--secret-file: the secret has a space, a quote or =; if a name or a comment has become a part of it, " +
			"write the file as AWS_SECRET_ACCESS_KEY='SECRET'")
	}
	return secret, nil
}

func readInput(a *cli.App, path string, limit int64) ([]byte, error) {
	if path == "-" {
		return typed.Read(a.In, limit)
	}
	return typed.ReadFile(path, limit)
}

func loadKeys(a *cli.App) (*accesskeys.Set, error) {
	c, err := gateways.Config(a)
	if err != nil {
		return nil, err
	}
	set, err := accesskeys.Load(c.Home.AccessKeyFile(c.Name))
	return set, explainKeys(err)
}

func addKey(ctx context.Context, c gateway.Config, k accesskeys.Key) error {
	ctx, cancel := context.WithTimeout(ctx, keyLockTime)
	defer cancel()
	return explainKeys(accesskeys.Add(ctx, c.Home.AccessKeyFile(c.Name), k))
}

func explainKeys(err error) error {
	switch {
	case errors.Is(err, accesskeys.ErrNotFound):
		return exit.WithRemedy(err, exit.Usage, remedy.Stepf("%v shows the keys", remedy.Command{"s3", "key", "list"}))
	case errors.Is(err, accesskeys.ErrFile):
		return exit.WithRemedy(err, exit.Config, remedy.Stepf("correct that file, or remove it and make new keys: %v", remedy.Command{"s3", "key", "add", "NAME"}))
	case errors.Is(err, accesskeys.ErrExists):
		return exit.WithRemedy(err, exit.Usage,
			remedy.Stepf("choose another one, or change that key's rights: %v", remedy.Command{"s3", "key", "change", "NAME", "--allow", "RIGHT"}))
	case errors.Is(err, accesskeys.ErrFull):
		return exit.WithRemedy(err, exit.Config,
			remedy.Stepf("remove a key, which also ends its derived keys and frees the space of their revocations: %v", remedy.Command{"s3", "key", "remove", "NAME"}))
	case errors.Is(err, accesskeys.ErrBook):
		return exit.WithHint(err, exit.Config, gateways.HintBook)
	case errors.Is(err, accesskeys.ErrDangling):
		return exit.WithHint(err, exit.Config, "mount or restore the file that the link names, or remove the link")
	case errors.Is(err, s3key.ErrInvalid):
		return exit.UsageError(err)
	}
	return err
}

func keyList(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "list the access keys, without their secrets", Args: cli.Exactly(0),
		Example: "  holdfast s3 key list",
		RunE: func(*cobra.Command, []string) error {
			c, err := gateways.Config(a)
			if err != nil {
				return err
			}
			all, err := listed(a, c, c.Home.AccessKeyFile(c.Name))
			if err != nil {
				return explainKeys(err)
			}
			printKeys(a, all)
			return nil
		},
	}
}

func printKeys(a *cli.App, all []accesskeys.Key) {
	name, id := len("NAME"), len("ACCESS KEY ID")
	for _, k := range all {
		name, id = max(name, len(k.Name)), max(id, len(k.ID))
	}
	if len(all) == 0 {
		a.Annotatef("no access key exists\n")
		a.Say("next: %v", remedy.Command{"s3", "key", "add", "NAME"})
		return
	}
	a.Annotatef("%s\n", fmt.Sprintf("%-*s  %-*s  RIGHTS", name, "NAME", id, "ACCESS KEY ID"))
	for _, k := range all {
		a.Reportf(messageOf(k), "%s\n", fmt.Sprintf("%-*s  %-*s  %s", name, k.Name, id, k.ID, rightsOf(messageOf(k))))
	}
}

func keyRemove(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "remove NAME", Short: "remove an access key; its buckets and objects stay", Args: cli.Exactly(1),
		Long: "NAME is the key's name or its access key ID. A later key of the same name owns the same buckets.\n" +
			"All keys that were derived from it end too. To end only some of those, use holdfast s3 key revoke.\n" +
			"The vault records the removal, so its gateways refuse that ID with that secret until s3 key add adds it again.",
		Example: "  holdfast s3 key remove shop",
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) (names []string, _ cobra.ShellCompDirective) {
			if c, err := gateways.Config(a); err == nil && len(args) == 0 {
				names = keyNames(c)
			}
			return names, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(c *cobra.Command, args []string) error {
			config, err := gateways.Config(a)
			if err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(c.Context(), keyLockTime)
			defer cancel()
			k, err := accesskeys.Remove(ctx, config.Home.AccessKeyFile(config.Name), args[0])
			if parent, _, notDerived := s3key.Parse(args[0]); errors.Is(err, accesskeys.ErrNotFound) && notDerived == nil {
				return exit.WithRemedy(err, exit.Usage, remedy.Stepf("revoke this derived key instead: %v", remedy.Command{"s3", "key", "revoke", parent, args[0]}))
			}
			if err != nil {
				return explainKeys(err)
			}
			m := messageOf(k)
			m.Removed = true
			a.Reportf(m, "removed access key %s (%s)\n", k.Name, k.ID)
			return share(c.Context(), a, config, config.Home.AccessKeyFile(config.Name))
		},
	}
}

// keyNames leaves out what a shell would expand.
func keyNames(c gateway.Config) (names []string) {
	set, err := accesskeys.Load(c.Home.AccessKeyFile(c.Name))
	if err != nil {
		return nil
	}
	for _, k := range set.All() {
		if !strings.Contains(k.Name, "$") {
			names = append(names, k.Name)
		}
	}
	return names
}
