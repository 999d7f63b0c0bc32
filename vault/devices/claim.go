package devices

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/p2p/rpc"
	"holdfast/vault/charters"
	"holdfast/vault/local"
	"holdfast/vault/news"
	"holdfast/vault/replica"
	"holdfast/vault/replica/lookup"
)

// ClaimOptions is how a machine that has nothing but a kit comes to a profile.
type ClaimOptions struct {
	Kit       local.Kit
	Name      string // on this machine; the kit's name, or "recovered", if empty
	Vault     ident.CID
	Bootstrap []string
	Device    string
	Rights    ledger.Rights
	Options   local.Options
	Enrol     bool          // record the device in the owner's lane (needs a quorum)
	Judges    bool          // the caller says whether the vault has a quorum, so a claim that only reads waits for one too
	Life      time.Duration // of the grant; 0 for ever
	Quota     int64         // with Enrol; as in NewDevice
	Resume    bool          // use again what an earlier claim with the same Life has left under the name; with Enrol, enrol that device
}

// Claimed is what was found.
type Claimed struct {
	Profile  local.Profile
	Charter  ledger.Charter
	Standing poll.Standing
}

// Claim finds the vault that the words own, verifies it from the charter on, and
// makes a profile for this machine. With the vault's ID, words that do not derive the
// charter's owner key are ErrWrongWords; without it, no vault found can mean wrong
// words or a network without it, and the error says so.
func Claim(ctx context.Context, h local.Home, c ClaimOptions) (Claimed, error) {
	c.Options = h.WithBook(c.Options.WithDefaults())
	c.Options.Reads = !c.Enrol && !c.Judges
	if !c.Vault.Defined() {
		c.Vault = c.Kit.Vault
	}
	name, err := claimName(c)
	if err != nil {
		return Claimed{}, err
	}
	earlier, err := earlierClaim(ctx, h, c, name)
	if err != nil {
		return Claimed{}, err
	}
	key, index := earlier.Device, earlier.Index
	if c.Resume = earlier.Vault.Defined(); c.Resume {
		c.Vault, c.Bootstrap = earlier.Vault, slices.Concat(c.Bootstrap, earlier.Bootstrap)
	}
	if key.IsZero() {
		if key, index, err = local.NewDeviceKeys(); err != nil {
			return Claimed{}, err
		}
	}
	bootstrap := append(c.Bootstrap, lookup.SoundAddresses(c.Kit.Bootstrap, c.Bootstrap, c.Options)...)
	host, err := lookup.JoinNetwork(ctx, key, c.Kit.Network, bootstrap, c.Options)
	if err != nil {
		return Claimed{}, fmt.Errorf("join network: %w", err)
	}
	f := lookup.Finder{Host: host, Client: ledgerrpc.NewClient(rpc.Over[p2p.Stream](host), ledgerrpc.Limits{}), Owner: c.Kit.Entropy.OwnerKey().Public()}
	signed, nodes, err := f.Find(ctx, c.Vault)
	f.Client.Close()
	if err := errors.Join(err, host.Close()); err != nil {
		return Claimed{}, fmt.Errorf("find vault: %w", err)
	}
	p := local.Profile{Name: name, Device: key, Index: index, Charter: signed, Keys: earlier.Keys, Identities: earlier.Identities}
	p.AddBootstrap(p2p.Portable(bootstrap))
	return claimProfile(ctx, h, c, p, nodes)
}

func claimName(c ClaimOptions) (string, error) {
	name := c.Name
	if name == "" {
		name = c.Kit.Name
	}
	if name == "" {
		name = local.RecoveredName
	}
	return name, local.CheckName(name)
}

// claimProfile makes the profile and looks at the vault through it.
func claimProfile(ctx context.Context, h local.Home, c ClaimOptions, p local.Profile, nodes []p2p.Node) (Claimed, error) {
	charter, err := ledger.VerifyFirstCharter(p.Charter)
	if err != nil {
		return Claimed{}, err
	}
	p.Vault = charter.ID()
	p.AddBootstrap(lookup.MemberAddrs(charter, nodes))
	now := lookup.JudgedBy(c.Options.Now(), nodes, lookup.MemberOf(charter))
	if p.Grant, err = local.SignGrant(c.Kit.Entropy, charter, p, c.Device, c.Rights, now, c.Life); err != nil {
		return Claimed{}, err
	}
	if c.Resume { // its keys stay until enter has all
		return enter(ctx, h, c, p)
	}
	if err := p.DeriveKeys(c.Kit.Entropy, []ledger.Charter{charter}, c.Rights); err != nil {
		return Claimed{}, err
	}
	release, err := h.Hold(ctx, p.Name)
	if err != nil {
		return Claimed{}, err
	}
	defer release()
	out, err := enter(ctx, h, c, p)
	if err != nil {
		return out, errors.Join(err, linkguard.RemoveAll(h.VaultDir(p.Name)))
	}
	return out, nil
}

func enter(ctx context.Context, h local.Home, c ClaimOptions, p local.Profile) (Claimed, error) {
	// Nodes serve a grant that is not enrolled, and nobody could revoke it. What is resumed may be an enrolled reader.
	p.Transient = c.Enrol || c.Resume
	if err := h.Save(p); err != nil {
		return Claimed{}, err
	}
	s, err := replica.Connect(ctx, h, p, c.Options)
	if err != nil {
		return Claimed{}, err
	}
	defer s.Close()
	st, err := s.Sync(ctx)
	if renewGrant(s, c) {
		st, err = s.Sync(ctx)
	}
	if err != nil {
		return Claimed{}, err
	}
	if _, enrolled := s.History.Grants[s.Device()]; enrolled && c.Resume && !c.Enrol { // with Enrol, an earlier attempt was cut off before it saved
		return Claimed{}, fmt.Errorf("%w: %s", local.ErrExists, p.Name)
	}
	if err := checkRights(s.Charter(), c.Rights); err != nil {
		return Claimed{}, err
	}
	s.Profile.Transient = c.Enrol
	if err := keepKeys(s, c); err != nil {
		return Claimed{}, err
	}
	if c.Enrol {
		if err := LimitOwnGrant(ctx, s, c.Kit.Entropy.OwnerKey(), c.Quota); err != nil {
			return Claimed{}, err
		}
		if _, err := Enrol(ctx, s, c.Kit.Entropy.OwnerKey(), s.Profile.Grant); err != nil {
			return Claimed{}, err
		}
		s.Profile.Transient = false
		// A rotation may have come first, and no one sends its key to a reader that was enrolled after it.
		if err := keepKeys(s, c); err != nil {
			return Claimed{}, err
		}
	}
	charters.CheckRecipient(s, c.Kit.Entropy)
	if c.Resume {
		news.Resumed(s)
	} else {
		news.Joined(s)
	}
	return Claimed{Profile: s.Profile, Charter: s.Charter(), Standing: st}, nil
}

// keepKeys saves the keys of all known charters: the one in force may have another recipient than the first.
func keepKeys(rep *replica.Replica, c ClaimOptions) error {
	if err := rep.Profile.DeriveKeys(c.Kit.Entropy, rep.Chain().Since(rep.Vault()), c.Rights); err != nil {
		return err
	}
	return rep.Home.Save(rep.Profile)
}

// renewGrant makes this machine's grant anew, and returns true, if it is not of the time that the
// members in force tell: it was made by the clocks of the first charter's, who may have left.
func renewGrant(rep *replica.Replica, c ClaimOptions) bool {
	g, err := ledger.VerifyGrant(rep.Profile.Grant, rep.Charter().Owner, rep.Vault())
	now := rep.Options.Now()
	if err != nil || now.Sub(ledger.Time(g.Issued)).Abs() <= ledger.ClockSkew {
		return false
	}
	grant, err := local.SignGrant(c.Kit.Entropy, rep.Charter(), rep.Profile, c.Device, c.Rights, now, c.Life)
	if err == nil {
		rep.Profile.Grant = grant
	}
	return err == nil
}
