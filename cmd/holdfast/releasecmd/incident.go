package releasecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/incident"
	"holdfast/vault/failure"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
	"holdfast/vault/visit"
)

func IncidentCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "incident", Short: "export and verify signed evidence of deletions and changes",
		Example: "  holdfast incident export > incident.html\n  holdfast incident verify incident.html --vault bafyr4i...",
	}
	c.AddCommand(incidentExport(a), incidentVerify(a))
	return cli.Group(c)
}

func incidentExport(a *cli.App) *cobra.Command {
	var f access.PlaceFlags
	c := &cobra.Command{
		Use: "export", Short: "write who requested, approved, vetoed and deleted what, and when", Args: cli.Exactly(0),
		Long: "Writes an HTML page, or JSON with --json, to standard output. Both hold the signed originals,\n" +
			"countersigned by the members, and no file names or contents. Works on any machine, given the\n" +
			"vault's ID and the address of a node; on one of the vault's devices, devices are named too.\n" +
			"If too few members answer, the export is written with its gaps, and the exit code is 20.",
		Example: "  holdfast incident export > incident.html\n  holdfast incident export --vault VAULT --bootstrap ADDR --json > incident.json",
		RunE:    func(c *cobra.Command, _ []string) error { return exportIncident(c.Context(), a, f) },
	}
	f.Add(c)
	c.Flags().StringVar(&f.Key, "key", "", "a guardian's key file, to take the vault's ID and addresses from")
	return c
}

func exportIncident(ctx context.Context, a *cli.App, f access.PlaceFlags) error {
	if cli.Terminal(a.Out) && !a.JSON {
		return exit.Usagef("standard output is a terminal; redirect it to a file, such as incident.html")
	}
	if err := selectGuarded(a, f.Key); err != nil {
		return err
	}
	where, err := access.Lookup(a, f)
	if err != nil {
		return err
	}
	if place, ok := access.PlaceIn(a, f.Key); ok { // given an ID and an address, lookup reads no key file
		where.Bootstrap = slices.Compact(slices.Sorted(slices.Values(slices.Concat(where.Bootstrap, place.Bootstrap))))
	}
	r, err := incident.Export(ctx, where, deviceGrants(ctx, a, f))
	if err != nil {
		return err
	}
	form := r.Page
	if a.JSON {
		form = r.JSON
	}
	file, err := form()
	if err != nil {
		return err
	}
	if err := a.PrintFile(string(file)); err != nil {
		return fmt.Errorf("write export: %w", err)
	}
	warnGaps(a, r)
	if !r.Sealed || !r.Enough {
		return exit.AwaitNodes(failure.WorkError{Work: "the export was written, but has gaps", Err: poll.ErrNoQuorum}, exit.Network, remedy.Stepf("keep this file, and export again to another when more operators are up"))
	}
	a.Say("exported %s and %s; note the fingerprint apart from the file: %s", prose.Plural(len(r.Requests), "request"), prose.Plural(len(r.Events), "event"), r.Fingerprint)
	a.Say("to check it: %v", remedy.Command{"incident", "verify", "FILE", "--vault", r.Vault})
	return nil
}

// selectGuarded lets a key file stand for --vault. The machine's default vault may be the guardian's
// own, and since an export signs nothing with the key, no member would refuse it.
func selectGuarded(a *cli.App, key string) error {
	if key == "" || a.Vault != "" {
		return nil
	}
	c, err := guardian.ReadContribution(key)
	if err != nil {
		return exit.Unreadable(err)
	}
	for _, p := range c.Places {
		if id := p.Vault.String(); len(c.Places) == 1 || id == typed.Plain(a.VaultRef()) {
			a.Vault = id
			return nil
		}
	}
	return exit.Usagef("%s names %s; say which to export with --vault", key, prose.Plural(len(c.Places), "vault"))
}

// deviceGrants returns the grants that name the vault's devices, if this machine is one of them or has a guardian's key.
func deviceGrants(ctx context.Context, a *cli.App, f access.PlaceFlags) (grants []ident.Signed) {
	s, _, err := a.SyncedToRead(ctx)
	if err == nil {
		defer s.Close()
		grants, err = incident.Grants(ctx, s.Replica)
	}
	if _, unlisted := access.Guarded(a.VaultRef()); errors.Is(err, local.ErrNoVault) && (f.Key != "" || unlisted == nil) {
		var v *visit.Visit
		if v, err = access.Visit(ctx, a, f); err == nil {
			defer v.Close()
			grants = v.Grants(ctx)
		}
	}
	if err != nil && !errors.Is(err, local.ErrNoVault) && ctx.Err() == nil {
		a.Warn("devices may appear without their names: %v", err)
	}
	return grants
}

func warnGaps(a *cli.App, r *incident.Report) {
	for _, gap := range r.Gaps {
		a.Warn("%s", gap)
	}
}

func incidentVerify(a *cli.App) *cobra.Command {
	var fingerprint string
	c := &cobra.Command{
		Use: "verify FILE --vault ID", Short: "verify an export, offline and without a key", Args: cli.Exactly(1),
		Long: "Verifies every signature in a page or JSON from holdfast incident export, that all it shows is\n" +
			"what the signed originals say, and that nothing was removed after the members countersigned it.\n" +
			"Take the vault's ID from a source that you trust, not from the file.",
		Example: "  holdfast incident verify incident.html --vault bafyr4i...",
		RunE:    func(_ *cobra.Command, args []string) error { return verifyIncident(a, args[0], fingerprint) },
	}
	c.Flags().StringVar(&fingerprint, "fingerprint", "", "require this fingerprint, as printed at the export")
	return c
}

// verifiedMessage is printed by incident verify.
type verifiedMessage struct {
	Vault       string   `json:"vault"`
	Fingerprint string   `json:"fingerprint"`
	SealedAt    cli.Time `json:"sealed_at,omitzero"` // when the members countersigned the export
	Requests    int      `json:"requests"`           // in the export
	Events      int      `json:"events"`             // in the export
	Gaps        []string `json:"gaps"`               // what the export may lack
}

func (verifiedMessage) MessageType() string { return "incident_verified" }

func verifyIncident(a *cli.App, path, fingerprint string) error {
	vault, err := ident.ParseCID(typed.Plain(a.VaultRef()))
	if err != nil {
		return exit.Usagef("--vault is needed, with the vault's ID, which begins with baf")
	}
	file, err := typed.ReadFile(path, incident.MaxFile)
	if typed.Unfit(err) {
		return fmt.Errorf("%w: %s is a document, a picture, or too long", incident.ErrNotExport, path)
	}
	if err != nil {
		return exit.Unreadable(err)
	}
	r, err := incident.Verify(file, vault)
	if err != nil {
		return err
	}
	if fingerprint != "" && !strings.EqualFold(typed.Plain(fingerprint), r.Fingerprint) {
		return fmt.Errorf("%w: it is another export, with fingerprint %s", incident.ErrFalse, r.Fingerprint)
	}
	a.Report(verifiedMessage{
		Vault: r.Vault, Fingerprint: r.Fingerprint, SealedAt: cli.Time(r.SealedAt), Requests: len(r.Requests), Events: len(r.Events), Gaps: r.Gaps,
	}, func() {
		a.Printf("verified: %s and %s of vault %s\n", prose.Plural(len(r.Requests), "request"), prose.Plural(len(r.Events), "event"), r.Vault)
		a.Printf("unchanged since the members countersigned it, %s\nfingerprint %s\n", prose.StampText(r.SealedAt), r.Fingerprint)
		warnGaps(a, r)
	})
	return nil
}
