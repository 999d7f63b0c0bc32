package servecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/spf13/cobra"

	"holdfast/bucket/accesskeys"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/gateway"
	"holdfast/internal/remedy"
)

const firstKey = "admin"

// S3Command returns holdfast s3, with the command that sets up a pair.
func S3Command(a *cli.App, pair *cobra.Command) *cobra.Command {
	c := &cobra.Command{
		Use: "s3", Short: "manage the access keys and the service of the S3 endpoint",
		Example: "  holdfast s3 key add shop --allow all:photos\n  holdfast s3 service install",
	}
	c.AddCommand(keyCommand(a), serviceCommand(a, protocolOf(gateway.S3Door)), pair)
	return cli.Group(c)
}

func serveS3(a *cli.App, makeVault VaultMaker, update UpdateCopies) *cobra.Command {
	var store thisstore.Folders
	p := process{updateCopies: update}
	var d s3Door
	var vaultFlags []string
	c := &cobra.Command{
		Use: "s3", Short: "serve a vault's buckets to S3 clients", Args: cli.Exactly(0),
		Long: "Runs an S3 endpoint until Ctrl-C. The first start makes an access key and prints what a client\n" +
			"needs. Objects are encrypted on this machine, and a write is answered only when enough operators\n" +
			"have it on disk. A delete frees nothing by itself: holdfast bucket rewind brings objects back.\n\n" +
			"A vault has one gateway that writes. Others read with --read-only, or replace it with --take-over.\n" +
			"A gateway that reads looks for sudden losses itself, and with --at it serves a past time instead.\n" +
			"Two machines that holdfast s3 pair has set up both run with --standby, and replace each other by themselves.\n\n" +
			"HOLDFAST_ACCESS_KEY and HOLDFAST_SECRET_KEY give the first key, and replace it when they change. With _FILE\n" +
			"at their end they name files. HOLDFAST_BUCKETS names buckets to make. With --store, the first start\n" +
			"fixes the vault's waiting times: --retention, --cooling-off, --trash and --expiry-after, or --churn.",
		Example: "  holdfast serve s3\n  holdfast serve s3 --store /srv/holdfast\n  holdfast serve s3 --listen :9000 --tls-cert s3.pem --tls-key s3.key\n  holdfast serve s3 --take-over --phrase-file kit.txt",
		RunE: func(c *cobra.Command, _ []string) error {
			doors, err := d.doors()
			if err != nil {
				return gateways.Explain(err)
			}
			if err := cmp.Or(refuseWithoutStore(c, store, vaultFlags), p.readVariables()); err != nil {
				return err
			}
			d.noFirstKey = d.noFirstKey || p.keys.isSet()
			if err := p.onStore(c.Context(), a, store, makeVault); err != nil {
				return err
			}
			return p.run(c.Context(), a, doors...)
		},
	}
	p.flags(c)
	d.flags(c)
	store.Flag(c.Flags(), "keep the data in this `folder`, and make the vault if there is none; repeat for up to 4 disks")
	vaultFlags = makeVault.Flags(c)
	c.Flags().BoolVar(&d.noFirstKey, "no-first-key", false, "never make an access key or a token, so that no secret gets into a log")
	return c
}

// Disposable returns serve s3 for a vault that is thrown away afterwards, so a stop does not wait for a commit.
func (update UpdateCopies) Disposable(listen string) (func(context.Context, *cli.App) error, error) {
	p, d := process{updateCopies: update, stop: time.Second, disposable: true}, s3Door{addressFlags: addressFlags{listen: listen}}
	if _, err := d.address(); err != nil {
		return nil, exit.BadValue("listen", fmt.Errorf("%q is not a loopback address with a port, such as %s", listen, gateway.S3Listen))
	}
	return func(ctx context.Context, a *cli.App) error { return p.run(ctx, a, &d) }, nil
}

// s3Door is the door for S3 clients.
type s3Door struct {
	addressFlags
	anonymous  bool
	accessLog  string
	noFirstKey bool
	ipfs       ipfsDoor // is served too if it has an address
}

func (d *s3Door) flags(c *cobra.Command) {
	d.add(c, gateway.S3Listen)
	c.Flags().StringArrayVar(&d.domains, "domain", nil, "host `name` of the endpoint, so that BUCKET.NAME selects a bucket; can be repeated")
	c.Flags().BoolVar(&d.anonymous, "anonymous", false, "let requests without a key read what an ACL or a bucket policy makes public")
	c.Flags().StringVar(&d.accessLog, "access-log", "", "append a line for each request to this `file`; - for standard error")
	c.Flags().StringVar(&d.ipfs.listen, "ipfs-listen", "", "also serve IPFS at this `address`, such as "+ipfsListen+", with the same TLS flags")
	c.Flags().StringVar(&d.ipfs.external, "ipfs-external-url", "", "the `URL` that IPFS clients use if a proxy stands in front")
	d.ipfs.fetchFlags(c, "ipfs-")
}

func (d *s3Door) repeated(flag string) []string {
	if flag == "domain" {
		return d.domains
	}
	return d.ipfs.repeated(flag)
}

func (d *s3Door) doors() ([]door, error) {
	if _, err := d.address(); err != nil {
		return nil, err
	}
	if d.ipfs.listen == "" && (d.ipfs.external != "" || len(d.ipfs.gateways) > 0) {
		return nil, exit.Usagef("--ipfs-external-url and --ipfs-gateway need --ipfs-listen")
	} else if d.ipfs.listen == "" {
		return []door{d}, nil
	}
	d.ipfs.cert, d.ipfs.key, d.ipfs.plain, d.ipfs.noFirstToken = d.cert, d.key, d.plain, d.noFirstKey
	second, err := d.ipfs.doors()
	if errors.Is(err, gateway.ErrPlain) {
		err = exit.WithHint(err, exit.Usage, "add --tls-cert FILE and --tls-key FILE; behind a proxy that has TLS, add --ipfs-external-url URL; in a network that you trust, add --plain-http")
	}
	return append([]door{d}, second...), err
}

func (d *s3Door) open(ctx context.Context, a *cli.App, g *gateway.Gateway, c gateway.Config) (opened gateway.Door, done func(), err error) {
	at, err := d.address()
	if err != nil {
		return opened, nil, err
	}
	l, err := gateway.Listen(ctx, at, c.Options.Warn)
	if err != nil {
		return opened, nil, err
	}
	config, log := gateway.S3{Anonymous: d.anonymous}, &accessLog{a: a, path: d.accessLog}
	done = func() { _ = l.Close(); log.close() } // the gateway has closed the listener if it has started
	if d.accessLog != "" {
		config.Finished, err = log.write, log.open()
	}
	if err == nil {
		opened, err = g.S3(l, config)
		err = explainKeys(err)
	}
	if err != nil {
		done()
	}
	return opened, done, err
}

func (d *s3Door) introduce(ctx context.Context, a *cli.App, opened gateway.Door, c gateway.Config) error {
	if !d.noFirstKey && !inJournal(a) {
		if made, err := makeFirstKey(ctx, a, c, opened.URL); made || err != nil {
			return err
		}
	}
	if set, err := accesskeys.Load(c.Home.AccessKeyFile(c.Name)); err == nil && len(set.All()) == 0 {
		a.Warn("no access key exists, so clients are refused; make one: %v", remedy.Command{"s3", "key", "add", "NAME"})
	}
	return nil
}

// makeFirstKey makes and prints a key with all rights, unless the profile has ever had one. Each gateway of a pair would make its own.
func makeFirstKey(ctx context.Context, a *cli.App, c gateway.Config, endpoint string) (made bool, err error) {
	if _, err := os.Lstat(c.Home.AccessKeyFile(c.Name)); c.Standby || !errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	k := withAllRights(accesskeys.Generate(firstKey))
	if err := addKey(ctx, c, k); errors.Is(err, accesskeys.ErrExists) { // another gateway was quicker
		return false, nil
	} else if err != nil {
		return false, err
	}
	return true, printKey(a, k, endpoint)
}

// inJournal reports whether results go to systemd's journal, as under a unit that a person has written.
// The variable alone says nothing: every child of a service inherits it.
func inJournal(a *cli.App) bool {
	return os.Getenv("JOURNAL_STREAM") != "" && a.OutputMode()&fs.ModeSocket != 0
}
