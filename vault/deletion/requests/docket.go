package requests

import (
	"context"
	"errors"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/replica"
	"holdfast/vault/replica/releases"
)

// Desk makes, lists and carries out requests as one of the vault's devices.
type Desk struct {
	*replica.Replica
}

// New returns the Desk of an open vault.
func New(rep *replica.Replica) *Desk {
	return &Desk{Replica: rep}
}

// Cases asks the members what was requested, the newest first, and hands each member
// what it has not heard yet. What is certified is what this machine has verified, as
// of the last Sync. Automatic expiries that are finished may be missing: see AllCases.
func (desk *Desk) Cases(ctx context.Context) ([]Case, error) {
	cases, _, err := desk.CasesHeard(ctx)
	return cases, err
}

// CurrentCases is Cases for a caller that acts on them. Void requests for a change of the rules may be missing.
func (desk *Desk) CurrentCases(ctx context.Context) ([]Case, error) {
	c := desk.Council()
	c.Member = func(m ledger.Member) poll.Seat { return desk.Member(m).Short() }
	cases, _, err := desk.warned(Docket(ctx, c, desk.Releases))
	desk.noteRetention(ctx, cases)
	return cases, err
}

// CasesHeard is Cases, and says how many members have answered: with too few there may be
// requests that none of them knows, and a warning says so.
func (desk *Desk) CasesHeard(ctx context.Context) ([]Case, poll.Standing, error) {
	cases, heard, err := desk.warned(Docket(ctx, desk.Council(), desk.Releases))
	desk.noteRetention(ctx, cases)
	return cases, heard, err
}

// AllCases is Cases with all that were ever carried out. It costs by the vault's age.
func (desk *Desk) AllCases(ctx context.Context) ([]Case, error) {
	cases, _, err := desk.warned(WholeDocket(ctx, desk.Council(), desk.Releases, ""))
	desk.noteRetention(ctx, cases)
	return cases, err
}

// warned passes a list on, with a warning if it may be incomplete.
func (desk *Desk) warned(cases []Case, st poll.Standing, err error) ([]Case, poll.Standing, error) {
	if err == nil && st.Freshness == ledger.FreshUnknown {
		desk.Warn("%s", desk.Options.Terms.Of(st.Shortfall()+": there may be requests that they do not know",
			"too few disks answer, so there may be more requests"))
	} else if hidden := desk.Releases.Explained(desk.Council().Now()); err == nil && hidden != nil {
		desk.Warn("%v", hidden)
	}
	return cases, st, err
}

// Docket is cases with what was verified of releases, and everything spread. Members leave out the cases whose
// releases they have shown already, so these have no Views, and the finished ones are not listed.
func Docket(ctx context.Context, c poll.Council, r *releases.Set) ([]Case, poll.Standing, error) {
	cases, st, err := Collect(ctx, knowing(c, r))
	if err != nil {
		return nil, st, err
	}
	return docketOf(ctx, c, r, cases, st)
}

func docketOf(ctx context.Context, c poll.Council, r *releases.Set, cases []Case, st poll.Standing) ([]Case, poll.Standing, error) {
	shown := map[ident.CID]ident.Signed{}
	for _, k := range cases {
		shown[k.Request.CID()] = k.Papers.Request
	}
	r.RecallShown(c.InForce.ID(), shown)
	cases = append(cases, unheard(c, r, cases)...)
	slices.SortStableFunc(cases, newestFirst)
	byRequest := r.ByRequest()
	for i := range cases {
		grant, _, _ := c.Grant(cases[i].Request.By)
		cases[i].Asker = grant.Name
		settle(r, &cases[i], byRequest[cases[i].Request.CID()])
		if mayHideRelease(c, cases[i]) {
			st.Freshness = ledger.FreshUnknown
		}
	}
	if limitDoubtful(c, cases) {
		st.Freshness = ledger.FreshUnknown
	}
	noteUnproved(cases)
	told := spread(ctx, c, r, cases)
	for i := range cases {
		doubtVeto(c, &cases[i], told[cases[i].Request.CID()])
	}
	return cases, st, nil
}

// unheard returns the requests with a release that no member has shown: it left them out, or its list was cut short.
// Their certificates prove them. An old one counts too: a withheld certificate starts its trash time late.
func unheard(c poll.Council, r *releases.Set, heard []Case) (out []Case) {
	known, strangers := map[ident.CID]bool{}, c.Strangers()
	for _, k := range heard {
		known[k.Request.CID()] = true
	}
	for _, one := range r.Certs {
		id := one.Content.Request
		if known[id] || one.Harmless() {
			continue
		}
		known[id] = true
		if request, ok := r.Request(id, one.Content.Vault); ok {
			out = append(out, Case{
				Request: request, Members: len(c.InForce.Members), Quorum: c.Quorum(), Strangers: strangers, Papers: papers{Request: r.Requests[id]},
			})
		}
	}
	return out
}

// handReleases hands a member the certificates of a case that it has answered without.
func handReleases(ctx context.Context, c poll.Council, m ledger.Member, r *releases.Set, k Case) {
	held := k.Papers.held[m.Node]
	if held == nil {
		return
	}
	for _, id := range k.certified {
		one := r.Certs[id]
		if one.Cert == nil || slices.Contains(held.Undone, id) {
			continue
		}
		if !slices.Contains(held.Releases, id) && c.Member(m).Release(ctx, c.InForce.ID(), one.Cert) != nil {
			continue // the next view shows that it is missing
		}
		if one.Undo != nil {
			c.Member(m).Undone(ctx, c.InForce.ID(), one.Undo)
		}
	}
}

// OpenCases returns the cases that can still come to something.
func (desk *Desk) OpenCases(ctx context.Context) ([]Case, error) {
	cases, err := desk.CurrentCases(ctx)
	return slices.DeleteFunc(cases, func(k Case) bool { return !k.State.Open() }), err
}

// Case finds one by the beginning of its request's name.
func (desk *Desk) Case(ctx context.Context, ref string) (Case, error) {
	cases, err := desk.Cases(ctx)
	if err != nil {
		return Case{}, err
	}
	k, err := Find(cases, ref)
	if errors.Is(err, ErrNoRequest) || err == nil && len(k.Views) == 0 {
		var heard poll.Standing
		if cases, heard, err = WholeDocket(ctx, desk.Council(), desk.Releases, ref); err == nil {
			return FindAmong(cases, heard, ref)
		}
	}
	return k, err
}

// settle lets certificates decide: a member's word does not.
func settle(r *releases.Set, k *Case, certified []ident.CID) {
	k.proved, k.certified = r, certified
	for _, id := range certified {
		c := r.Certs[id]
		if c.Harmless() {
			continue
		}
		k.Segments += c.Segments
		if c.TakenBack() {
			k.State, k.Why = ledger.StateUndone, "its deletion was undone"
			continue
		}
		k.Releases = append(k.Releases, id)
		if k.State != ledger.StateUndone {
			k.State, k.Why = ledger.StateCertified, ""
		}
	}
	if k.State == ledger.StateCertified && len(k.Releases) == 0 {
		k.State = ledger.StatePassed // until its certificate is here
	}
	// Members call a request undone after one undo, but each of its releases deletes all its snapshots.
	if k.State == ledger.StateUndone && len(k.Deleting()) > 0 {
		k.State, k.PartlyUndone = ledger.StateCertified, true
		k.Why = "only partly undone: its snapshots stay deleted; repeat the undo unless the trash period has ended"
	}
}

// CarryOut drives a request that has passed to its end, and takes in what came of it.
func (desk *Desk) CarryOut(ctx context.Context, k Case) (Carried, error) {
	out, err := CarryOut(ctx, desk.Council(), k)
	desk.SyncReleases(ctx)
	return out, err
}

// Opine approves or vetoes a request. The zero key stands for this device, which has a
// say only where there are no guardians. It returns how many members keep the opinion.
func (desk *Desk) Opine(ctx context.Context, k Case, stance ledger.Stance, key ident.PrivateKey) (int, error) {
	kept, err := Opine(ctx, desk.Council(), k, stance, desk.keyOr(key))
	if warning := VetoWarning(desk.Council(), stance, kept); err == nil && warning != "" {
		desk.Warn("%s", warning)
	}
	if warning := OverrideWarning(desk.Council(), k, stance, desk.keyOr(key).Public()); err == nil && warning != "" {
		desk.Warn("%s", warning)
	}
	return kept, err
}

// Undo takes a case's certified releases back, and returns how many.
func (desk *Desk) Undo(ctx context.Context, k Case, key ident.PrivateKey) (int, error) {
	n, err := Undo(ctx, desk.Council(), k, desk.keyOr(key))
	desk.SyncReleases(ctx)
	return n, err
}

func (desk *Desk) keyOr(key ident.PrivateKey) ident.PrivateKey {
	if key.IsZero() {
		return desk.Profile.Device
	}
	return key
}
