package guardian

import (
	"context"
	"slices"

	"holdfast/seal"
)

// Salvaged is a root secret that was opened without a charter.
type Salvaged struct {
	Entropy seal.Entropy
	Salts   [][32]byte // that the envelopes name; none if only share codes were used
}

// SealedSizes returns the size of a charter's secret, and the greatest of an envelope, which is larger.
func SealedSizes() (secret, envelope int) {
	const plainEnvelope = 192
	return int(seal.SealedSize(int64(len(seal.Entropy{})), 1)), int(seal.SealedSize(plainEnvelope, 1))
}

const (
	maxSalvageSteps = 1 << 15 // each is at most one decryption
	maxSalvaged     = 16
)

// point is a share, and the salt in its envelope if it had one.
type point struct {
	Share
	salts [][32]byte
}

type salvage struct {
	secrets [][]byte
	found   []Salvaged
	goOn    func() bool // counts a step
}

// Salvage returns the root secrets that guardians open among sealed files from damaged charters: secrets,
// envelopes and others, of any vaults. Complete is false if there were too many to try.
//
// A share code vouches for the result. Key files alone do not, since envelopes can be sealed to a guardian's
// public key: the caller compares the owner with a charter's.
func Salvage(ctx context.Context, sealed [][]byte, given []Contribution) (found []Salvaged, complete bool) {
	s, steps := &salvage{}, 0
	s.goOn = func() bool {
		steps++
		return steps < maxSalvageSteps && len(s.found) < maxSalvaged && ctx.Err() == nil
	}
	var envelopes [][]byte
	size, _ := SealedSizes()
	for _, p := range sealed {
		if len(p) == size {
			s.secrets = append(s.secrets, p)
		} else {
			envelopes = append(envelopes, p)
		}
	}
	var points []point
	for _, c := range given {
		if !c.HasKey() {
			points = append(points, point{Share: c.File.Share})
		}
	}
	codes := slices.Clone(points)
	for _, c := range given {
		for i := 0; c.HasKey() && i < len(envelopes) && s.goOn(); i++ {
			if p, ok := c.Key.point(envelopes[i]); ok && (len(codes) == 0 || p.vault == codes[0].vault) {
				points = append(points, p)
			}
		}
	}
	s.choose(nil, points)
	return s.found, s.goOn()
}

func (k Key) point(sealed []byte) (point, bool) {
	plain, err := seal.OpenBytes(sealed, envelopeLimit, k.Identity)
	if err != nil {
		return point{}, false
	}
	share, salt, err := parseSalted(plain)
	return point{share, [][32]byte{salt}}, err == nil
}

// choose tries each way to complete some points: without a charter nothing says which are of one split.
func (s *salvage) choose(chosen, rest []point) {
	if len(chosen) > 0 && len(chosen) == chosen[0].Threshold {
		s.open(chosen)
		return
	}
	for i, p := range rest {
		if len(chosen) > 0 && len(chosen)+len(rest)-i < chosen[0].Threshold || !s.goOn() {
			return
		}
		if !slices.ContainsFunc(chosen, p.excludes) {
			s.choose(append(slices.Clip(chosen), p), rest[i+1:])
		}
	}
}

func (p point) excludes(o point) bool {
	return p.vault != o.vault || p.Threshold != o.Threshold || p.Of != o.Of || p.Index == o.Index
}

func (s *salvage) open(chosen []point) {
	var shares []Share
	var salts [][32]byte
	for _, p := range chosen {
		shares, salts = append(shares, p.Share), append(salts, p.salts...)
	}
	id, err := interpolate(shares)
	for i := 0; err == nil && i < len(s.secrets) && s.goOn(); i++ {
		if p, err := seal.OpenBytes(s.secrets[i], len(seal.Entropy{}), id); err == nil && len(p) == len(seal.Entropy{}) {
			s.add(Salvaged{seal.Entropy(p), slices.Compact(salts)}, shares[0].vault)
		}
	}
}

func (s *salvage) add(found Salvaged, vault mark) {
	owner := found.Entropy.OwnerKey().Public()
	if len(found.Salts) > 0 && markOf(found.Salts[0], owner) != vault {
		return
	}
	if !slices.ContainsFunc(s.found, func(o Salvaged) bool { return o.Entropy == found.Entropy && slices.Equal(o.Salts, found.Salts) }) {
		s.found = append(s.found, found)
	}
}
