package ledger

import (
	"encoding/base32"
	"slices"
	"strings"

	"holdfast/internal/ident"
)

// Server is one installation of an operator's node. A node that is rebuilt from saved keys gets
// another certificate with another vote key, and is thereby a new server.
type Server struct {
	Operator  ident.PublicKey `cbor:"operator"`
	Name      string          `cbor:"name"`
	Node      ident.PublicKey `cbor:"node"`
	Certified ident.PublicKey `cbor:"cert"` // the vote key of its certificate
	Zone      string          `cbor:"zone"`
}

// Server returns the server that c certifies.
func (c NodeCertificate) Server() Server {
	return Server{Operator: c.Operator, Name: c.Name, Node: c.Node, Certified: c.Vote, Zone: c.Zone}
}

// Server returns the member's server. Only a charter of version 3 names all of its keys.
func (m Member) Server() Server {
	return Server{Operator: m.Operator, Name: m.Name, Node: m.Node, Certified: m.Certified, Zone: m.Zone}
}

// Same reports whether two servers have the same keys. Names and zones do not count.
func (s Server) Same(o Server) bool {
	return s.Operator == o.Operator && s.Node == o.Node && s.Certified == o.Certified
}

// Fingerprint returns 100 bits of a hash of the server's keys, for people to compare.
func (s Server) Fingerprint() string {
	const groups, letters = 5, 4
	keys := slices.Concat([]byte("holdfast server "), s.Operator[:], s.Node[:], s.Certified[:])
	hash := ident.SumRaw(keys).Hash()
	text := strings.ToLower(base32.StdEncoding.EncodeToString(hash[:]))
	parts := make([]string, groups)
	for i := range parts {
		parts[i] = text[i*letters:][:letters]
	}
	return strings.Join(parts, "-")
}

// asMember returns the server as a member that has no vote key yet.
func (s Server) asMember() Member {
	return Member{Operator: s.Operator, Name: s.Name, Node: s.Node, Certified: s.Certified, Zone: s.Zone}
}

// Valid reports whether a charter may name the server.
func (s Server) Valid() bool {
	keys := []ident.PublicKey{s.Operator, s.Node, s.Certified}
	distinct := s.Operator != s.Node && s.Operator != s.Certified && s.Node != s.Certified
	described := validName(s.Name) && validName(s.Zone)
	return distinct && described && !slices.ContainsFunc(keys, ident.PublicKey.IsZero)
}

// validServers checks a list of servers: sorted by operator, none twice.
func validServers(list []Server) bool {
	wellFormed := !slices.ContainsFunc(list, func(s Server) bool { return !s.Valid() })
	return wellFormed && len(list) <= MaxCandidates && ascending(list, Server.operator)
}

// Servers returns those of the members, and then the candidates.
func (c Charter) Servers() []Server {
	all := make([]Server, 0, len(c.Members)+len(c.Candidates))
	for _, m := range c.Members {
		all = append(all, m.Server())
	}
	return append(all, c.Candidates...)
}
