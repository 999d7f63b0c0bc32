package vault

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	mathrand "math/rand/v2"
	"slices"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/denial"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/p2p/rpc"
	"holdfast/placement"
	"holdfast/seal"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/devices"
	"holdfast/vault/guardian"
	"holdfast/vault/holders"
	"holdfast/vault/local"
	"holdfast/vault/news"
	"holdfast/vault/replica"
	"holdfast/vault/replica/lookup"
)

// CreateOptions says what vault to make.
type CreateOptions struct {
	Name      string
	Bootstrap []string
	Network   string            // learned from the bootstrap node if empty
	Code      erasure.Code      // by the number of operators if zero
	Operators []ident.PublicKey // only these; any if empty
	Retention time.Duration
	Cooling   time.Duration
	Trash     time.Duration
	Expiry    ledger.Expiry // none if zero
	Guardians []guardian.Public
	Threshold int    // of the guardians; a majority if zero
	Device    string // what this machine is called
	Rights    ledger.Rights
	Quota     int64 // of this machine, as in devices.NewDevice
	Options   local.Options

	Following charters.Following
	Missed    []ident.PublicKey // operators that are not among Operators only because they cannot take data now

	// Version is that of the charter, and chosen by Following if zero. Only tests set it, to get a vault as early releases made it.
	Version        int64
	StrictHolds    time.Duration // how far ahead a strict hold may end; needs version 2
	GuardedMembers bool          // guardians approve each new member and holder; needs version 2
	LongPast       longpast.Rule // which states are held for months and years; needs version 2

	// Confirm is shown what was chosen, and may refuse. Nil agrees.
	Confirm func(Plan) error
	// KeepKit is given the recovery kit before anything is published. When it
	// returns nil the kit must be where a person will find it. It must not be nil.
	KeepKit func(local.Kit) error
}

// Plan is what a new vault would be.
type Plan struct {
	Network  string
	Version  int64         // of the charter
	Follow   ledger.Follow // zero unless the vault follows its operators
	Code     erasure.Code
	Members  []ledger.Member
	Admitted int      // further operators who may hold shards
	Thin     bool     // fewer operators than shards: some hold more than one
	Law      []string // who would hold more shards of a segment than may be lost together, a line each

	// HeldBackBy names the nodes whose old programs keep the vault from following its operators.
	HeldBackBy []string

	// LeftOut are the operators that were listed or found, and take no shards. It is also set
	// in the plan that Create returns with an error.
	LeftOut []holders.Unusable

	Guardians []guardian.Public
	Threshold int // how many of them recover the key, and approve

	// Alone is how long it takes who has the words to delete everything, where there are no
	// guardians and nobody vetoes or takes it back.
	Alone time.Duration
}

// ErrDeclined says that a person did not agree.
var ErrDeclined = errors.New("declined")

// MaxMembers is how many of its operators a new vault makes members.
const MaxMembers = 20

// Create makes a vault: it finds nodes, writes the charter, has the members accept
// it, and enrols this machine. When it returns, a quorum keeps the vault's ledger.
func Create(ctx context.Context, h local.Home, c CreateOptions) (local.Profile, Plan, error) {
	if err := local.CheckName(c.Name); err != nil {
		return local.Profile{}, Plan{}, err
	}
	if h.Taken(c.Name) {
		return local.Profile{}, Plan{}, fmt.Errorf("%w: %s", local.ErrExists, c.Name)
	}
	if err := errors.Join(c.checkGuardians(), c.checkSettings()); err != nil {
		return local.Profile{}, Plan{}, fmt.Errorf("create vault: %w", err)
	}
	n, err := beginVault(ctx, h, c)
	if err != nil {
		return local.Profile{}, Plan{}, fmt.Errorf("create vault: %w", err)
	}
	defer n.host.Close()
	if err := n.make(ctx); err != nil {
		return local.Profile{}, n.plan, fmt.Errorf("create vault: %w", err)
	}
	return n.profile, n.plan, nil
}

func (c CreateOptions) version() int64 { return cmp.Or(c.Version, ledger.CharterV2) }

// checkSettings refuses what the members would refuse.
func (c CreateOptions) checkSettings() error {
	if c.Version < 0 || c.Version > ledger.CharterV2 {
		return fmt.Errorf("rule set: %w %d", ledger.ErrVersion, c.Version)
	}
	if c.Rights.ValidUnder(ledger.Charter{V: c.version()}) != nil {
		return devices.ErrNoGateways
	}
	if err := c.LongPast.Check(); err != nil {
		return err
	}
	return charters.CheckSettings(ledger.Charter{}, ledger.Charter{
		V: c.version(), Retention: seconds(c.Retention), Cooling: seconds(c.Cooling), Trash: seconds(c.Trash),
		StrictHolds: seconds(c.StrictHolds), GuardedMembers: c.GuardedMembers, Threshold: int64(c.Threshold), LongPast: c.longPast(),
	})
}

// newVault is a vault while it is being made.
type newVault struct {
	CreateOptions
	home    local.Home
	host    *p2p.Host
	entropy seal.Entropy
	plan    Plan
	charter ledger.Charter
	profile local.Profile
	down    []p2p.Node // of which only a record was found
	now     time.Time  // by the nodes' clocks, where most say that this machine's is wrong
}

// beginVault joins the network as the device that will be enrolled.
func beginVault(ctx context.Context, h local.Home, c CreateOptions) (*newVault, error) {
	n := &newVault{CreateOptions: c, home: h, profile: local.Profile{Name: c.Name, Bootstrap: p2p.Portable(c.Bootstrap)}}
	n.Options = h.WithBook(c.Options.WithDefaults())
	var err error
	if n.profile.Device, n.profile.Index, err = local.NewDeviceKeys(); err != nil {
		return nil, err
	}
	if n.entropy, err = seal.NewEntropy(rand.Reader); err != nil {
		return nil, err
	}
	n.host, err = lookup.JoinNetwork(ctx, n.profile.Device, c.Network, c.Bootstrap, n.Options)
	return n, err
}

func (n *newVault) make(ctx context.Context) error {
	nodes, err := n.findNodes(ctx)
	if err != nil && len(nodes) == 0 {
		return denial.Wrap(poll.ErrNetwork, err)
	}
	n.now = lookup.JudgedBy(n.Options.Now(), nodes, lookup.AnyNode)
	census := holders.TakeCensus(ctx, n.host, n.Operators, nodes).AskAgain(ctx, n.host)
	nodes, n.down = census.Up, census.Down
	if err := n.choose(nodes); err != nil {
		return err
	}
	if err := n.chooseVersion(nodes); err != nil {
		return err
	}
	if n.Confirm != nil {
		if err := n.Confirm(n.plan); err != nil {
			return err
		}
	}
	if err := n.claim(ctx, nodes); err != nil {
		return err
	}
	if err := n.takeVoteKeys(n.askKeys(ctx, nodes)); err != nil {
		return err
	}
	signed, err := n.writeCharter()
	if err != nil {
		return err
	}
	if err := n.keepKit(signed, nodes); err != nil {
		return err
	}
	release, err := n.home.Hold(ctx, n.Name)
	if err != nil {
		return err
	}
	defer release()
	if err = news.Created(n.home, n.Name); err == nil {
		err = n.publish(ctx, signed)
	}
	if err == nil { // last: nodes serve a grant that is not enrolled, and nobody could revoke it
		err = n.home.Save(n.profile)
	}
	if err != nil {
		return errors.Join(err, linkguard.RemoveAll(n.home.VaultDir(n.Name)))
	}
	return nil
}

// findNodes looks for the operators that were named, or for any.
func (n *newVault) findNodes(ctx context.Context) ([]p2p.Node, error) {
	if len(n.Operators) == 0 {
		return n.host.Nodes(ctx)
	}
	q := p2p.Search{Operators: map[ident.PublicKey][]ident.PublicKey{}}
	for _, o := range n.Operators {
		q.Operators[o] = nil
	}
	return n.host.NodesOf(ctx, q)
}

func (n *newVault) census(up []p2p.Node) holders.Census {
	return holders.Census{Listed: n.Operators, Up: up, Down: n.down}
}

// choose picks one node of each operator as a member, at random where an operator
// has several or where there are more operators than a vault takes. A node that takes no
// shards is not asked.
func (n *newVault) choose(nodes []p2p.Node) error {
	byOperator, leftOut := n.census(nodes).Sort(n.version(), n.now)
	n.plan = Plan{LeftOut: leftOut}
	code := n.Code
	if code == (erasure.Code{}) {
		var err error
		if code, err = erasure.ForOperators(len(byOperator)); err != nil {
			return fmt.Errorf("%w: %d usable operators found, at least 2 are needed: %w", poll.ErrTooFewNodes, len(byOperator), err)
		}
	}
	if err := code.Check(); err != nil {
		return err
	}
	if missing := placement.MinOperators(code) - len(byOperator); missing > 0 {
		return fmt.Errorf("%w: %d usable operators found, %d more are needed for %v", poll.ErrTooFewNodes, len(byOperator), missing, code)
	}
	n.plan = Plan{
		Code: code, Thin: len(byOperator) < code.N, LeftOut: leftOut,
		Guardians: n.Guardians, Threshold: n.Threshold, Alone: max(n.Retention, n.Cooling) + n.Trash,
	}
	n.pickMembers(byOperator)
	return holders.CheckCode(ledger.Charter{Members: n.plan.Members, Admitted: n.charter.Admitted}, code)
}

func (n *newVault) pickMembers(byOperator map[ident.PublicKey][]p2p.Node) {
	var seed [32]byte
	rand.Read(seed[:]) // never fails: crypto/rand ends the program instead
	var candidates []placement.Candidate
	var certs []ledger.NodeCertificate
	for _, nodes := range byOperator {
		for _, node := range nodes {
			c := node.Certificate
			candidates = append(candidates, placement.Candidate{Node: c.Node, Operator: c.Operator, Zone: ledger.ZoneOf(c.Operator, c.Zone), Space: max(node.Space, 1), Weight: placement.Full})
			certs = append(certs, c)
		}
	}
	want := min(len(byOperator), MaxMembers)
	n.plan.Law = foreseen(n.plan.Code, seed, candidates)
	chosen, _ := placement.Choose(seed, 0, erasure.Code{K: 1, N: max(want, 2)}, candidates)
	taken := map[ident.PublicKey]bool{}
	for _, i := range chosen {
		if i == placement.None || taken[certs[i].Operator] {
			continue
		}
		c := certs[i]
		taken[c.Operator] = true
		n.plan.Members = append(n.plan.Members, ledger.Member{Operator: c.Operator, Name: c.Name, Node: c.Node, Vote: c.Vote, Zone: c.Zone})
	}
	slices.SortFunc(n.plan.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	n.charter.Admitted = n.admit(slices.DeleteFunc(slices.Collect(maps.Keys(byOperator)), func(o ident.PublicKey) bool { return taken[o] }))
	slices.SortFunc(n.charter.Admitted, ident.PublicKey.Compare)
	n.plan.Admitted = len(n.charter.Admitted)
}

// admit chooses who may hold shards besides the members: all who were named, and else so many
// that a backup still looks for all operators of the charter.
func (n *newVault) admit(others []ident.PublicKey) []ident.PublicKey {
	if room := local.MaxSought - len(n.plan.Members); len(n.Operators) == 0 && len(others) > room {
		mathrand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
		others = others[:room]
	}
	return others
}

// foreseen says who will hold too much of a segment, by placing one.
func foreseen(code erasure.Code, seed [32]byte, candidates []placement.Candidate) []string {
	chosen, _ := placement.Choose(seed, 0, code, candidates) // gaps are told of by Thin, and by each commit
	nodes := make([]ident.PublicKey, len(chosen))
	for shard, i := range chosen {
		if i != placement.None {
			nodes[shard] = candidates[i].Node
		}
	}
	return holders.Breaches(code, candidates, [][]ident.PublicKey{nodes})
}

// askKeys asks the members for vote keys that are for this vault alone.
func (n *newVault) askKeys(ctx context.Context, nodes []p2p.Node) []poll.Answer[charters.OwnKey] {
	client := ledgerrpc.NewClient(rpc.Over[p2p.Stream](n.host), ledgerrpc.Limits{})
	defer client.Close()
	var nonce [16]byte
	rand.Read(nonce[:]) // never fails: crypto/rand ends the program instead
	certificates := map[ident.PublicKey]ledger.NodeCertificate{}
	for _, node := range nodes {
		certificates[node.Certificate.Node] = node.Certificate
	}
	wait := poll.Wait{Enough: len(n.plan.Members), Limit: poll.AskLimit}
	return poll.Gather(ctx, n.plan.Members, wait, func(ctx context.Context, m ledger.Member) (charters.OwnKey, error) {
		signed, err := client.Member(m.Node, ident.Signed{}).Key(ctx, ident.CID{}, nonce)
		if err != nil {
			return charters.OwnKey{}, err
		}
		k, err := ledger.VerifyMemberKey(signed, certificates[m.Node], ident.CID{}, nonce)
		return charters.OwnKey{Vote: k.Vote}, err
	})
}

// writeCharter fills in and signs the vault's constitution.
func (n *newVault) writeCharter() (ident.Signed, error) {
	c := &n.charter
	if _, err := rand.Read(c.Salt[:]); err != nil {
		return ident.Signed{}, err
	}
	id, err := n.entropy.Identity(c.Salt[:], local.FirstIdentity)
	if err != nil {
		return ident.Signed{}, err
	}
	c.Number, c.Network, c.Owner = 1, n.plan.Network, n.entropy.OwnerKey().Public()
	c.Created = ledger.Millis(n.now)
	c.Members, c.Code = n.plan.Members, ledger.Code(n.plan.Code)
	c.Retention, c.Cooling, c.Trash = seconds(n.Retention), seconds(n.Cooling), seconds(n.Trash)
	c.V, c.Expiry, c.StrictHolds, c.GuardedMembers = n.plan.Version, n.Expiry, seconds(n.StrictHolds), n.GuardedMembers
	c.Follow = n.plan.Follow
	if c.Upgraded() {
		c.LongPast = n.longPast()
	}
	c.Identity, c.Recipient = local.FirstIdentity, id.Recipient().String()
	if err := charters.AppointGuardians(n.entropy, n.Guardians, n.Threshold)(c); err != nil {
		return ident.Signed{}, err
	}
	signed, err := ledger.SignCharter(n.entropy.OwnerKey(), *c)
	if err != nil {
		return signed, err
	}
	n.charter, err = ledger.VerifyFirstCharter(signed)
	return signed, err
}

func seconds(d time.Duration) int64 { return int64(d / time.Second) }

// keepKit completes the profile and keeps the kit: whatever happens after, the words that open the
// vault exist.
func (n *newVault) keepKit(signed ident.Signed, nodes []p2p.Node) error {
	p := &n.profile
	p.Vault, p.Charter = n.charter.ID(), signed
	p.AddBootstrap(lookup.MemberAddrs(n.charter, nodes))
	var err error
	if p.Grant, err = local.SignGrant(n.entropy, n.charter, *p, n.Device, n.Rights, n.now, 0); err != nil {
		return err
	}
	if err := p.DeriveKeys(n.entropy, []ledger.Charter{n.charter}, n.Rights); err != nil {
		return err
	}
	kit := local.Kit{Entropy: n.entropy, Vault: p.Vault, Network: n.charter.Network, Name: n.Name}
	kit.Bootstrap = lookup.KitAddrs(n.charter, nodes, n.Bootstrap)
	if err := n.KeepKit(kit); err != nil {
		return fmt.Errorf("keep recovery kit: %w", err)
	}
	return nil
}

// publish has every member accept the charter, then enrols the device.
func (n *newVault) publish(ctx context.Context, signed ident.Signed) error {
	client := ledgerrpc.NewClient(rpc.Over[p2p.Stream](n.host), ledgerrpc.Limits{})
	defer client.Close()
	wait := poll.Wait{Enough: len(n.charter.Members), Limit: poll.AskLimit}
	answers := poll.Gather(ctx, n.charter.Members, wait, func(ctx context.Context, m ledger.Member) (struct{}, error) {
		word, err := client.Member(m.Node, ident.Signed{}).Accept(ctx, signed)
		if err != nil {
			return struct{}{}, err
		}
		a, err := ledger.VerifyAcceptance(word, n.charter)
		if err == nil && a.Operator != m.Operator {
			err = poll.ErrFork
		}
		return struct{}{}, err
	})
	if have := poll.Succeeded(answers); have < len(answers) {
		return fmt.Errorf("%w: %d of %d operators accepted: %w", poll.ErrTooFewNodes, have, len(answers), poll.TooFew(answers, have, len(answers)))
	}
	s, err := replica.Connect(ctx, n.home, n.profile, n.Options)
	if err != nil {
		return err
	}
	defer s.Close()
	if err := devices.LimitOwnGrant(ctx, s, n.entropy.OwnerKey(), n.Quota); err != nil {
		return err
	}
	n.profile.Grant = s.Profile.Grant
	_, err = devices.Enrol(ctx, s, n.entropy.OwnerKey(), n.profile.Grant)
	return err
}

// checkGuardians fills in the threshold, before anybody is asked anything.
func (c *CreateOptions) checkGuardians() error {
	if len(c.Guardians) == 0 {
		if c.Threshold != 0 {
			return fmt.Errorf("%w: there are no guardians", guardian.ErrThreshold)
		}
		return nil
	}
	if c.Threshold == 0 {
		c.Threshold = guardian.Majority(len(c.Guardians))
	}
	return guardian.Check(c.Guardians, c.Threshold)
}
