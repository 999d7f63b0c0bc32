package local

import (
	"bytes"
	"fmt"

	"holdfast/internal/armour"
)

const labelPair = "HOLDFAST SECRET GATEWAY PAIR"

type pairFile struct {
	Name    string `cbor:"name"`
	Profile []byte `cbor:"profile"`
}

// PairText returns the text from which another machine becomes the same device. It has all secrets of the profile.
func (p Profile) PairText() ([]byte, error) {
	data, err := p.encode()
	if err != nil {
		return nil, err
	}
	return armour.Encode(labelPair, pairFile{p.Name, data})
}

// ParsePairText is the reverse of PairText. It refuses with ErrArmour.
func ParsePairText(text []byte) (Profile, error) {
	var f pairFile
	if err := armour.Decode(labelPair, text, &f); err != nil {
		return Profile{}, err
	}
	p, err := parseProfile(f.Profile)
	if err != nil || CheckName(f.Name) != nil {
		return Profile{}, fmt.Errorf("%w: it is damaged", ErrArmour)
	}
	p.Name = f.Name
	return p, nil
}

// IsPairText reports whether a file is one that PairText has made, with at most a few lines around it. Longer notes are not.
func IsPairText(content []byte) bool {
	const mostAround = 1000 // bytes
	first := bytes.Index(content, []byte(labelPair))
	if first < 0 || first+len(content)-bytes.LastIndex(content, []byte(labelPair)) > mostAround {
		return false
	}
	_, err := ParsePairText(content)
	return err == nil
}
