package reach

import (
	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

const (
	label ident.Label = "keep-card"

	cardVersion = 1
	// maxEndpoints lets two cards with the longest host names fit into one message.
	maxEndpoints = 4
)

// card is the signed object that says where the holder of a key listens.
type card struct {
	V  uint64   `cbor:"v"`
	At []string `cbor:"at"`
}

// sign returns a card with the first few endpoints.
func sign(key ident.PrivateKey, endpoints []Endpoint) ([]byte, error) {
	c := card{V: cardVersion}
	for _, at := range endpoints[:min(len(endpoints), maxEndpoints)] {
		c.At = append(c.At, at.String())
	}
	object, err := wire.Encode(c)
	if err != nil {
		return nil, err
	}
	return wire.Encode(key.Sign(label, ident.CID{}, object))
}

// read returns the endpoints of a card. It returns none unless the key has signed it.
func read(encoded []byte, signer ident.PublicKey) (endpoints []Endpoint) {
	var signed ident.Signed
	if signer.IsZero() || wire.Decode(encoded, &signed) != nil || signed.Verify(signer, label, ident.CID{}) != nil {
		return nil
	}
	var c card
	if wire.DecodeVersion(signed.Object, cardVersion, &c) != nil || len(c.At) > maxEndpoints {
		return nil
	}
	for _, text := range c.At {
		if at, err := ParseEndpoint(text); err == nil { // a later program may know more forms
			endpoints = append(endpoints, at)
		}
	}
	return endpoints
}
