package servecmd

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/bucket/accesskeys"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/s3key"
)

// portableID is the longest access key ID of AWS, which some clients enforce.
const portableID = 128

// derivedMessage is printed by s3 key derive for each prefix.
type derivedMessage struct {
	Prefix string   `json:"prefix"` // as BUCKET/PREFIX/
	ID     string   `json:"access_key_id"`
	Secret string   `json:"secret_access_key"` // the derived key's secret
	Allow  string   `json:"allow"`             // the actions, with commas between them
	End    cli.Time `json:"end,omitzero"`      // when the key expires
}

func (derivedMessage) MessageType() string { return "s3_key_derived" }

// derivation has the flags of key derive.
type derivation struct {
	allow, prefixes, secret string
	life                    time.Duration
}

func keyDerive(a *cli.App) *cobra.Command {
	var f derivation
	c := &cobra.Command{
		Use: "derive NAME [BUCKET/PREFIX/]", Short: "compute a key for one prefix from an access key", Args: cli.Between(1, 2),
		Long: "A derived key is stored nowhere, and works at once. It never exceeds the present rights of the key NAME,\n" +
			"and ends with it. With --secret-file, NAME is an access key ID, and no vault is needed.",
		Example: "  holdfast s3 key derive platform shops/12/ --for 90d\n" +
			"  holdfast s3 key derive platform --prefixes merchants.txt --for 1y --allow read,list",
		RunE: func(c *cobra.Command, args []string) error {
			d, err := f.deriver(a, args[0], args[1:])
			if err != nil {
				return err
			}
			if f.prefixes != "" {
				err = deriveList(a, d, f.prefixes)
			} else {
				err = f.deriveOne(c.Context(), a, d, args[1])
			}
			if err != nil {
				return err
			}
			if d.longest > portableID {
				a.Warn("an ID has %d characters, and some clients accept only %d; a shorter prefix gives a shorter ID", d.longest, portableID)
			}
			return a.Written(nil, remedy.Stepf("free disk space, and run the command again"))
		},
	}
	cli.SpanFlag(c.Flags(), &f.life, "for", 0, "how long the keys work, such as 90d; at most 10y (required)")
	c.Flags().StringVar(&f.allow, "allow", "read,list,write,delete", "the `actions` that the keys may do")
	c.Flags().StringVar(&f.prefixes, "prefixes", "", "`file` with one BUCKET/PREFIX/ on each line; - for standard input; prints CSV")
	c.Flags().StringVar(&f.secret, "secret-file", "", "`file` with the secret of the access key ID NAME; - for standard input")
	return c
}

// deriver checks the flags, and finds the parent key.
func (f derivation) deriver(a *cli.App, name string, places []string) (*deriver, error) {
	actions, err := accesskeys.ParseActions(f.allow)
	switch {
	case err != nil || actions&accesskeys.Admin != 0 && actions != accesskeys.All:
		return nil, exit.BadValuef("allow", "%.60q must be actions among read, list, write and delete, such as read,list", f.allow)
	case f.life <= 0:
		return nil, exit.Usagef("--for must say how long the keys work, such as --for 90d")
	case (f.prefixes == "") == (len(places) == 0):
		return nil, exit.Usagef("give either one BUCKET/PREFIX/, or a list with --prefixes")
	case f.prefixes == "-" && f.secret == "-":
		return nil, exit.Usagef("--prefixes and --secret-file cannot both read standard input")
	}
	parent, err := f.parent(a, name)
	if err != nil {
		return nil, err
	}
	now := a.Clock().Truncate(time.Second)
	limits := s3key.Limits{Rights: s3key.Rights(actions) & s3key.All, Issued: now, End: now.Add(f.life).Truncate(time.Second)}
	return &deriver{parent: parent, limits: limits}, nil
}

// deriver computes keys that differ only in their prefix.
type deriver struct {
	parent  s3key.Key
	limits  s3key.Limits
	longest int // of the IDs so far
}

func (d *deriver) derive(place string) (m derivedMessage, err error) {
	l := d.limits
	if l.Bucket, l.Prefix, err = s3key.Split(place); err != nil {
		return m, err
	}
	k, err := s3key.Derive(d.parent, l)
	d.longest = max(d.longest, len(k.ID))
	return derivedMessage{place, k.ID, k.Secret, accesskeys.Actions(l.Rights).String(), cli.Time(l.End)}, err
}

func (f derivation) parent(a *cli.App, name string) (s3key.Key, error) {
	if f.secret != "" {
		secret, err := readSecret(a, f.secret)
		return s3key.Key{ID: name, Secret: secret}, err
	}
	set, err := loadKeys(a)
	if err != nil {
		return s3key.Key{}, err
	}
	k, err := set.Find(name)
	if err != nil {
		return s3key.Key{}, explainKeys(err)
	}
	return s3key.Key{ID: k.ID, Secret: k.Secret}, nil
}

func (f derivation) deriveOne(ctx context.Context, a *cli.App, d *deriver, place string) error {
	m, err := d.derive(place)
	if err != nil {
		return exit.UsageError(err)
	}
	a.Report(m, func() {
		endpoint := ""
		if config, err := gateways.Config(a); f.secret == "" && err == nil {
			running, _ := gateway.Running(ctx, config.Home, config.Name)
			endpoint = cmp.Or(running.Doors[gateway.S3Door], "http://"+gateway.S3Listen)
		}
		a.Printf("# derived key with the rights %s:%s, until %s\n", m.Allow, m.Prefix, typed.FormatTime(time.Time(m.End)))
		printVariables(a, m.ID, m.Secret, endpoint)
	})
	return nil
}

// revokedMessage is printed by s3 key revoke for each ID or prefix.
type revokedMessage struct {
	Parent string `json:"parent"`  // its name or ID, as given
	Target string `json:"revoked"` // the ID of a derived key, or BUCKET/PREFIX/
}

func (revokedMessage) MessageType() string { return "s3_key_revoked" }

func keyRevoke(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "revoke NAME BUCKET/PREFIX/|ID...", Short: "revoke keys that were derived from an access key",
		Args: cli.ArgCheck(cobra.MinimumNArgs(2)),
		Long: "An ID revokes one derived key. A prefix revokes all keys that were derived from NAME so far, for that prefix\n" +
			"or one below it. Keys that are derived afterwards work. The vault records the revocation for its other gateways.",
		Example: "  holdfast s3 key revoke platform shops/12/",
		RunE: func(c *cobra.Command, args []string) error {
			config, err := gateways.Config(a)
			if err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(c.Context(), keyLockTime)
			defer cancel()
			now := a.Clock()
			nextSecond := time.After(now.Truncate(time.Second).Add(time.Second).Sub(now))
			if err := accesskeys.Revoke(ctx, config.Home.AccessKeyFile(config.Name), args[0], now, args[1:]...); err != nil {
				return explainKeys(err)
			}
			<-nextSecond // a key that is derived after this command must not be covered
			for _, target := range args[1:] {
				a.Report(revokedMessage{args[0], target}, func() {
					if strings.HasSuffix(target, "/") {
						a.Printf("revoked all keys for %s that were derived from %s so far\n", target, args[0])
					} else {
						a.Printf("revoked the derived key %s\n", target)
					}
				})
			}
			err = share(c.Context(), a, config, config.Home.AccessKeyFile(config.Name))
			warnUnmatched(c.Context(), a, args[0], args[1:])
			return err
		},
	}
}
