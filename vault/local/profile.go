package local

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/local/statefile"
)

// Profile is all that a machine keeps of one vault: which vault it is, what this
// device may do there, and the secrets that go with it. The phrase is not in it.
type Profile struct {
	Name      string
	Vault     ident.CID
	Charter   ident.Signed // the first charter
	Grant     ident.Signed // what the owner lets this device do
	Bootstrap []string
	Transient bool // it exists only in memory: Save writes nothing

	Device     ident.PrivateKey
	Index      seal.Identity   // opens the index parts of this device's lane
	Keys       seal.Keys       // finds and cuts chunks
	Identities []seal.Identity // open what the vault holds; none on an append device
}

// profileFile is the form in which a profile is kept. It is private to this
// machine: no other program reads it.
type profileFile struct {
	V          int64        `cbor:"v"`
	Vault      ident.CID    `cbor:"vault"`
	Charter    ident.Signed `cbor:"charter"`
	Grant      ident.Signed `cbor:"grant"`
	Bootstrap  []string     `cbor:"bootstrap,omitempty"`
	Device     []byte       `cbor:"device"`
	Index      []byte       `cbor:"index"`
	Keys       seal.Keys    `cbor:"keys"`
	Identities [][]byte     `cbor:"identities,omitempty"`
}

const (
	profileVersion = 1
	profileLimit   = 16 << 20
	profileName    = "profile"
)

// ErrProfile says that a profile on this machine cannot be used.
var ErrProfile = errkind.New(errkind.Config, "the profile on this machine is damaged")

func (h Home) profilePath(name string) string { return filepath.Join(h.VaultDir(name), profileName) }

// KeyFile is the file that holds this machine's keys for a vault.
func (h Home) KeyFile(name string) string { return h.profilePath(name) }

// AccessKeyFile is the file that holds the access keys of a vault's S3 clients. It need not exist.
func (h Home) AccessKeyFile(name string) string {
	return statefile.AccessKeys.In(h.VaultDir(name)).Path
}

// GatewayFile is the file with the address and the token of a vault's running gateway. It need not exist.
func (h Home) GatewayFile(name string) string { return statefile.Gateway.In(h.VaultDir(name)).Path }

// TrusteeFiles returns the files in which read-only gateways keep the sudden losses that they have found, and their censuses.
func (h Home) TrusteeFiles(name string) (losses, censuses string) {
	return statefile.TrusteeLosses.In(h.VaultDir(name)).Path, statefile.TrusteeCensuses.In(h.VaultDir(name)).Path
}

// TrusteePastFile returns the file in which read-only gateways keep what they expect of the long past.
func (h Home) TrusteePastFile(name string) string {
	return statefile.TrusteePast.In(h.VaultDir(name)).Path
}

// GatewayReportFile returns the file in which that gateway says what needs a person.
func (h Home) GatewayReportFile(name string) string {
	return statefile.GatewayReport.In(h.VaultDir(name)).Path
}

// Save writes the profile, readable by its owner alone, and returns when it will
// survive a crash.
func (h Home) Save(p Profile) error {
	if p.Transient {
		return nil
	}
	data, err := p.encode()
	if err == nil {
		err = atomicfile.WriteOwned(h.profilePath(p.Name), data, 0o600)
	}
	if err != nil {
		return fmt.Errorf("save profile %s: %w", p.Name, err)
	}
	return nil
}

func (p Profile) encode() ([]byte, error) {
	f := profileFile{
		V: profileVersion, Vault: p.Vault, Charter: p.Charter, Grant: p.Grant,
		Bootstrap: p.Bootstrap, Keys: p.Keys,
	}
	device, index := p.Device.Seed(), p.Index.Seed()
	f.Device, f.Index = device[:], index[:]
	for _, id := range p.Identities {
		seed := id.Seed()
		f.Identities = append(f.Identities, seed[:])
	}
	return wire.Encode(f)
}

// Load reads the profile of the vault that this machine calls name.
func (h Home) Load(name string) (Profile, error) { return h.Reload(name, Profile{}) }

// Reload is Load, but returns known if the file holds exactly that. It then expands no keys.
func (h Home) Reload(name string, known Profile) (Profile, error) {
	data, err := ReadLimited(h.profilePath(name), profileLimit)
	if errors.Is(err, os.ErrNotExist) {
		return Profile{}, fmt.Errorf("%w: %s", ErrNoVault, name)
	}
	if err != nil {
		return Profile{}, fmt.Errorf("load profile %s: %w", name, err)
	}
	if known.Name == name && known.isSavedAs(data) {
		return known, nil
	}
	p, err := parseProfile(data)
	if err != nil {
		return Profile{}, fmt.Errorf("load profile %s: %w: %v", name, ErrProfile, err)
	}
	p.Name = name
	return p, nil
}

func (p Profile) isSavedAs(data []byte) bool {
	if p.Transient || p.Device.IsZero() {
		return false
	}
	encoded, err := p.encode()
	return err == nil && bytes.Equal(encoded, data)
}

// IsProfile reports whether a file's content is a profile.
func IsProfile(content []byte) bool {
	_, err := parseProfile(content)
	return err == nil
}

func parseProfile(data []byte) (Profile, error) {
	var f profileFile
	if err := wire.Decode(data, &f); err != nil {
		return Profile{}, err
	}
	if f.V != profileVersion {
		return Profile{}, fmt.Errorf("version %d is not known", f.V)
	}
	if len(f.Device) != ident.SeedSize || len(f.Index) != ident.SeedSize {
		return Profile{}, errors.New("a key has the wrong length")
	}
	p := Profile{
		Vault: f.Vault, Charter: f.Charter, Grant: f.Grant, Bootstrap: f.Bootstrap, Keys: f.Keys,
		Device: ident.NewPrivateKey([32]byte(f.Device)),
	}
	var err error
	if p.Index, err = seal.NewIdentity([32]byte(f.Index)); err != nil {
		return Profile{}, err
	}
	p.Identities, err = identitiesOf(f.Identities)
	return p, err
}

// identitiesOf makes the identities of seeds.
func identitiesOf(seeds [][]byte) ([]seal.Identity, error) {
	var out []seal.Identity
	for _, seed := range seeds {
		if len(seed) != 32 {
			return nil, errors.New("an identity has the wrong length")
		}
		id, err := seal.NewIdentity([32]byte(seed))
		if err != nil {
			return nil, err
		}
		out = append(out, id)
	}
	return out, nil
}

// FirstCharter returns the verified first charter.
func (p Profile) FirstCharter() (ledger.Charter, error) {
	c, err := ledger.VerifyFirstCharter(p.Charter)
	if err != nil {
		return ledger.Charter{}, fmt.Errorf("%w: %v", ErrProfile, err)
	}
	if p.Charter.CID() != p.Vault {
		return ledger.Charter{}, fmt.Errorf("%w: its rule set is another vault's", ErrProfile)
	}
	return c, nil
}

// CheckKeys refuses to store data without the vault's keys: everybody could compute the names of
// its chunks, and no other device would find them again.
func (p Profile) CheckKeys() error {
	var none [32]byte
	if k := p.Keys; k.DedupData == none || k.DedupTree == none || k.Chunker == none {
		return fmt.Errorf("%w: it lacks the keys to store data with", ErrProfile)
	}
	return nil
}

// PreferBootstrap is AddBootstrap for addresses that are tried first. The oldest make room for them.
func (p *Profile) PreferBootstrap(addrs []string) {
	before := p.Bootstrap
	p.Bootstrap = nil
	p.AddBootstrap(slices.Concat(addrs, before))
}

// AddBootstrap remembers addresses by which the network was reached.
func (p *Profile) AddBootstrap(addrs []string) (changed bool) {
	const most = 64
	for _, a := range addrs {
		if len(p.Bootstrap) < most && !slices.Contains(p.Bootstrap, a) {
			p.Bootstrap = append(p.Bootstrap, a)
			changed = true
		}
	}
	return changed
}
