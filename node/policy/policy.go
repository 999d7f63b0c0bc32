package policy

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/p2p"
	"holdfast/p2p/notice/eviction"
	"holdfast/p2p/shardrpc"
)

// Policy is what the operator can change while the node runs: who is let in, which
// vaults are taken, what the node announces, and its certificate. All of it stands in
// files, which need no listener and no password. Nil is an operator who has said
// nothing.
type Policy struct {
	config   nodeconfig.Config
	now      func() time.Time
	log      *slog.Logger
	Announce func(ctx context.Context) error // repeat to the others what the node announces
	Renew    func(cert ident.Signed) error   // show this certificate from now on

	Evictions func(vault ident.CID) eviction.Notice // the operator's notices; nil for none
	Changes   *bg.Changes                           // is told of a new intent; may be nil

	roster      *nodeconfig.Watched[Roster]
	allowed     *nodeconfig.Watched[allowances]
	granted     *nodeconfig.Watched[allowances]
	intent      *nodeconfig.Watched[Intent]
	certificate *nodeconfig.Watched[certificate]

	closed *closed // nil in an open network

	emptied atomic.Bool // it drains, and is empty or about to say so: see node/drain/opencommits.go

	reloading sync.Mutex // is held until a change has been announced

	mu      sync.Mutex
	shown   certificate
	unshown error // why the one in the folder is not shown
	told    p2p.State
	until   time.Time
}

// certificate is one that verifies, as it was received and as it reads.
type certificate struct {
	ledger.NodeCertificate
	signed ident.Signed
}

// Load reads the operator's files of the node in dir. The caller sets Announce and Renew before
// the first Reload.
func Load(dir string, config nodeconfig.Config, keys identity.Keyring, now func() time.Time, log *slog.Logger) (o *Policy, err error) {
	o = &Policy{config: config, now: now, log: log, shown: certificate{keys.Cert, keys.Signed}}
	if o.roster, err = nodeconfig.Watch(RosterPath(dir, config), ReadAdmission, log); err != nil {
		return nil, err
	}
	if o.allowed, err = nodeconfig.Watch(filepath.Join(dir, allowName), readAllowances, log); err != nil {
		return nil, err
	}
	if o.granted, err = nodeconfig.Watch(filepath.Join(dir, grantsName), readGrants(keys.Cert.Operator), log); err != nil {
		return nil, err
	}
	if o.intent, err = nodeconfig.Watch(filepath.Join(dir, intentName), readIntent, log); err != nil {
		return nil, err
	}
	read := func(string) (certificate, error) {
		cert, signed, err := identity.ReadCertificate(dir)
		return certificate{cert, signed}, err
	}
	o.certificate, err = nodeconfig.Watch(filepath.Join(dir, identity.CertificateName), read, log)
	return o, err
}

// RosterPath is "" where everybody is admitted.
func RosterPath(dir string, c nodeconfig.Config) string {
	if c.Roster == "" || filepath.IsAbs(c.Roster) {
		return c.Roster
	}
	return filepath.Join(dir, c.Roster)
}

// ReadAdmission reads the roster at path. An empty path admits every operator.
func ReadAdmission(path string) (Roster, error) {
	if path == "" {
		return Roster{}, nil
	}
	return readRoster(path)
}

// Reload takes up what has changed. What is announced changes by itself too, when an
// absence ends. When it returns, the other nodes have been told, also of what another call has taken up.
func (o *Policy) Reload(ctx context.Context) error {
	o.reloading.Lock()
	defer o.reloading.Unlock()
	o.roster.Reload()
	o.allowed.Reload()
	o.granted.Reload()
	if o.intent.Reload() {
		o.Changes.Report()
	}
	o.certificate.Reload()
	serial := o.Certificate().Serial
	err := o.show(o.certificate.Get())
	renewed := o.Certificate().Serial != serial
	state, until := o.Announced()
	o.mu.Lock()
	news := state != o.told || !until.Equal(o.until)
	o.told, o.until = state, until
	o.mu.Unlock()
	if news {
		o.log.Info("announcing the node's state", "state", string(state), "until", until)
	}
	if news || renewed { // after an expired certificate the others give this node nothing before they know
		err = errors.Join(err, o.Announce(ctx))
	}
	return err
}

// show takes the certificate that stands in the folder now, if it is another one than
// is shown. It was judged by who put it there, and is judged again: one that does not fit
// is an alert, is not shown, and is tried again, since a clock may have been wrong. The
// error is returned once.
func (o *Policy) show(c certificate) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if c.signed.CID() == o.shown.signed.CID() {
		o.unshown = nil
		return nil
	}
	before := o.unshown
	if o.unshown = o.fits(c); o.unshown != nil {
		if before != nil && before.Error() == o.unshown.Error() {
			return nil
		}
		return o.unshown
	}
	o.shown = c
	o.log.Info("using the new certificate", "serial", c.Serial, "expires", ledger.Time(c.Expires))
	return nil
}

// fits shows a certificate to the others, if that can be done while the node runs. The
// caller holds the lock.
func (o *Policy) fits(c certificate) error {
	switch old := o.shown; {
	case c.Operator != old.Operator:
		return fmt.Errorf("%w: it was issued by operator %s, but the node belongs to %s", identity.ErrCertificateFile, c.Operator, old.Operator)
	case c.Vote != old.Vote:
		return fmt.Errorf("%w: a different vote key requires a restart", identity.ErrCertificateFile)
	case c.Serial < old.Serial:
		return fmt.Errorf("%w: its serial is %d, and the certificate in use has %d", identity.ErrCertificateFile, c.Serial, old.Serial)
	}
	if err := o.Renew(c.signed); err != nil {
		return fmt.Errorf("%w: %w", identity.ErrCertificateFile, err)
	}
	return nil
}

// Certificate is the certificate that others are shown.
func (o *Policy) Certificate() ledger.NodeCertificate {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.shown.NodeCertificate
}

// SignedCertificate is current with its signature.
func (o *Policy) SignedCertificate() (ledger.NodeCertificate, ident.Signed) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.shown.NodeCertificate, o.shown.signed
}

// Announced is what other nodes are told.
func (o *Policy) Announced() (p2p.State, time.Time) {
	if o == nil {
		return p2p.Serving, time.Time{}
	}
	return o.intent.Get().Announced(o.now())
}

// TakesShards reports whether new shards are wanted at all.
func (o *Policy) TakesShards() bool {
	state, _ := o.Announced()
	return state == p2p.Serving
}

// Admit returns p2p.ErrAdmission if the roster, or the list of a closed network, does not admit a
// certificate's operator now.
func (o *Policy) Admit(c ledger.NodeCertificate) error {
	if err := o.roster.Get().Admit(c, o.now()); err != nil {
		return err
	}
	return o.closed.admit(c)
}

// Quota returns how many bytes a vault may have here, 0 for no limit. The error, which
// wraps shardrpc.ErrForbidden, says that nothing new of it is taken.
//
// SPEC: allow.toml overrides a grant, and a grant overrides node.toml.
func (o *Policy) Quota(vault ident.CID) (int64, error) {
	if o == nil {
		return 0, nil
	}
	if err := o.CheckNotEvicted(vault); err != nil {
		return 0, err
	}
	if !o.TakesShards() {
		return 0, fmt.Errorf("%w: the node accepts no new data", shardrpc.ErrFull)
	}
	one, ok := o.allowance(vault)
	switch {
	case !ok && o.config.Vaults == nodeconfig.VaultsListed:
		return 0, fmt.Errorf("%w: this node accepts only the vaults that its operator has listed", shardrpc.ErrForbidden)
	case !ok:
		return o.config.VaultQuota, nil
	case over(one.Until, o.now()):
		return 0, fmt.Errorf("%w: this node accepts this vault's shards only until %s", shardrpc.ErrForbidden, one.Until.UTC().Format(time.RFC3339))
	}
	return one.Quota, nil
}

// allowance returns what the operator has said about a vault, if anything.
func (o *Policy) allowance(vault ident.CID) (Allowance, bool) {
	if one, ok := o.allowed.Get()[vault]; ok {
		return one, true
	}
	one, ok := o.granted.Get()[vault]
	return one, ok
}

// Allowed returns a vault's quota, 0 for no limit, and whether it is listed. Unlike Quota it also
// answers for a vault whose shards are refused: its ledger goes on.
func (o *Policy) Allowed(vault ident.CID) (quota int64, listed bool) {
	if o == nil {
		return 0, false
	}
	one, ok := o.allowance(vault)
	if !ok {
		return o.config.VaultQuota, false
	}
	return one.Quota, !over(one.Until, o.now())
}

// Listed reports whether the operator has named a vault that this node takes.
func (o *Policy) Listed(vault ident.CID) bool {
	_, listed := o.Allowed(vault)
	return listed
}

// ListsAny reports whether any vault is listed.
func (o *Policy) ListsAny() bool {
	if o == nil {
		return false
	}
	for _, list := range []allowances{o.allowed.Get(), o.granted.Get()} {
		for vault := range list {
			if o.Listed(vault) {
				return true
			}
		}
	}
	return false
}

// Errors are the files that cannot be used as they are now.
func (o *Policy) Errors() []error {
	o.mu.Lock()
	unshown := o.unshown
	o.mu.Unlock()
	var errs []error
	for _, err := range []error{o.roster.Err(), o.allowed.Err(), o.granted.Err(), o.intent.Err(), o.certificate.Err(), unshown} {
		if err != nil {
			errs = append(errs, err)
		}
	}
	return errs
}

// AdmitAt is Admit at a given time.
func (o *Policy) AdmitAt(c ledger.NodeCertificate, now time.Time) error {
	return o.roster.Get().Admit(c, now)
}

// Intent returns whether the operator has asked the node to drain or announced an absence.
func (o *Policy) Intent() Intent { return o.intent.Get() }

// RefuseCommits stops or resumes receipts for commits. A draining node stops them before it
// declares itself empty.
func (o *Policy) RefuseCommits(refuse bool) { o.emptied.Store(refuse) }

// CheckCommits reports whether this node still signs receipts for commits.
func (o *Policy) CheckCommits() error {
	if o != nil && o.emptied.Load() {
		return fmt.Errorf("%w: the node has been drained", shardrpc.ErrFull)
	}
	return nil
}

// CheckPlacements reports whether this node signs receipts for later placements. One signed during a
// drain could outdate the move of its shards, after the node is gone.
//
// SPEC: A draining node signs no receipt with the zero nonce
func (o *Policy) CheckPlacements() error {
	if o != nil && !o.Intent().Draining.IsZero() {
		return fmt.Errorf("%w: the node is draining", shardrpc.ErrFull)
	}
	return nil
}

// over reports whether a time has come; the zero time never comes.
func over(t, now time.Time) bool { return !t.IsZero() && !now.Before(t) }
