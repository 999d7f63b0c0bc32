package ledger

import (
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

// Certificates are not signed as a whole, so any peer can add unknown keys to one. They are passed on
// inside other structures, where their levels count toward the encoding's limit. A member that kept a
// deeply nested one could never send it again.

// maxEmbedded is how many levels a certificate may have. Its known keys need far fewer.
const maxEmbedded = 16

// parseEmbeddable is parse for a certificate that is refused if it is nested too deeply.
//
// SPEC: A release certificate or undo certificate has at most 16 levels.
func parseEmbeddable(what ident.Label, p []byte, limit int, v any) error {
	if err := parse(what, p, limit, v); err != nil {
		return err
	}
	if err := wire.ValidateDepth(p, maxEmbedded); err != nil {
		return fmt.Errorf("parse %s: %w", what, err)
	}
	return nil
}

// embeddable returns an entry's certificate, without unknown keys if it is nested too deeply. Such a
// certificate cannot be refused: it may be part of a stored chain of charters.
func embeddable(p Raw) Raw {
	if wire.ValidateDepth(p, maxEmbedded) == nil {
		return p
	}
	return PlainCertificate(p)
}

// PlainReleaseCertificate is PlainCertificate for the certificate of a release.
func PlainReleaseCertificate(p Raw) Raw {
	c, err := parseReleaseCertificate(p)
	if err != nil {
		return p
	}
	return wire.MustEncode(c)
}

// PlainUndoCertificate is PlainCertificate for the certificate of an undo.
func PlainUndoCertificate(p Raw) Raw {
	c, err := ReadUndoCertificate(p)
	if err != nil {
		return p
	}
	return wire.MustEncode(c)
}

// PlainCertificate returns an entry's certificate without the parts that no signature covers and no
// reader needs. One that does not parse is returned unchanged.
func PlainCertificate(p Raw) Raw {
	c, err := ParseCertificate(p)
	if err != nil {
		return p // its reader refuses it
	}
	if basis, err := ParseCertificate(c.Basis); err == nil {
		basis.Basis = nil // no reader verifies it
		c.Basis = wire.MustEncode(basis)
	}
	if plain, err := wire.Encode(c); err == nil {
		return plain
	}
	return p
}
