package ledgertest

import (
	"slices"
	"strconv"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Following is a vault that follows its operators, with its chain of charters. The servers
// that steps name are those of NewMember and Rebuilt.
type Following struct {
	*Vault
	Chain ledger.Chain
	Now   time.Time // the time of drafts and of the words for new keys

	rebuilt []Member
}

// NewFollowingVault makes a vault of version 3 whose members are replaced after 30 days of absence.
func NewFollowingVault(name string, members int) *Following {
	v := NewVault(name, members)
	first := v.Draft(name)
	first.V, first.Follow.AbsentAfter = ledger.CharterV3, int64(ledger.DefaultAbsence/time.Second)
	for i, m := range v.Members {
		v.Members[i] = m.Renewed("1")
		first.Members[i].Vote, first.Members[i].Certified = v.Members[i].Vote.Public(), m.Vote.Public()
	}
	v.Signed = must(ledger.SignCharter(v.Owner, first))
	chain := must(ledger.NewChain(v.Signed))
	v.Charter = chain.Current()
	return &Following{Vault: v, Chain: chain, Now: Start()}
}

// Server returns the server that m's certificate names.
func (m Member) Server() ledger.Server {
	return must(ledger.VerifyNodeCertificate(m.Certificate)).Server()
}

// Rebuilt returns a new server of an operator, with the same node key.
func (v *Following) Rebuilt(name string) Member {
	m := NewMember(name).Renewed("of server " + strconv.Itoa(len(v.rebuilt)))
	m.Certificate = must(ledger.SignNodeCertificate(m.Operator, m.Describe()))
	v.rebuilt = append(v.rebuilt, m)
	return m
}

// installed returns a server with its certificate's vote key.
func (v *Following) installed(s ledger.Server) Member {
	if i := slices.IndexFunc(v.rebuilt, func(m Member) bool { return m.Vote.Public() == s.Certified }); i >= 0 {
		return v.rebuilt[i]
	}
	return NewMember(s.Name)
}

// Word returns a server's word for its vote key in the next charter, and that key.
func (v *Following) Word(s ledger.Server) (ledger.KeyProof, ident.PublicKey) {
	certified := v.installed(s)
	next := certified.Renewed(strconv.FormatInt(v.Charter.Number+1, 10))
	v.Others = append(v.Others, next)
	cert := certified.Describe()
	cert.Issued, cert.Expires = ledger.Millis(v.Now.AddDate(0, -6, 0)), ledger.Millis(v.Now.AddDate(0, 6, 0))
	word := ledger.MemberKey{
		Vault: v.ID(), Nonce: ledger.KeyNonce(v.Charter.CID()), Operator: s.Operator, Node: s.Node,
		Vote: next.Vote.Public(), Clock: ledger.Millis(v.Now), Reads: ledger.NewestCharter,
	}
	proof := ledger.KeyProof{Cert: must(ledger.SignNodeCertificate(certified.Operator, cert)), Word: must(ledger.SignMemberKey(certified.Vote, word))}
	return proof, word.Vote
}

// Words returns the words of all servers that may have a vote after a step.
func (v *Following) Words(s ledger.Step) []ledger.KeyProof {
	var servers []ledger.Server
	for _, m := range v.Charter.Members {
		servers = append(servers, m.Server())
	}
	if in, ok := v.Charter.Candidate(s.In); ok {
		servers = append(servers, in)
	}
	if s.Kind == ledger.StepMove && !slices.ContainsFunc(servers, s.Servers[0].Same) {
		servers = append(servers, s.Servers[0])
	}
	words := make([]ledger.KeyProof, len(servers))
	for i, server := range servers {
		words[i], _ = v.Word(server)
	}
	return words
}

// Endorsements returns those of all members that may endorse a draft.
func (v *Following) Endorsements(d ledger.Draft) []ident.Signed {
	var all []ident.Signed
	for _, m := range v.Members {
		if e, err := v.Chain.Endorse(m.Vote, d); err == nil {
			all = append(all, e)
		}
	}
	return all
}

// Mandated returns the successor of a step, signed by the member whose turn it is. It is not in force: see Take.
func (v *Following) Mandated(s ledger.Step) ident.Signed {
	d := must(v.Chain.Draft(s, v.Words(s), v.Now))
	return must(v.Chain.SignMandate(v.Driver().Vote, d, v.Endorsements(d)))
}

// Driver returns the member whose turn it is.
func (v *Following) Driver() Member {
	vote := v.Charter.Turn(v.Now).Driver.Vote
	return v.Members[slices.IndexFunc(v.Members, func(m Member) bool { return m.Vote.Public() == vote })]
}

// Drive makes the driver's entry for a members' successor. The lanes stand where the members are
// frozen. The step has no proposal, since that needs reports.
func (v *Following) Drive(owner *Lane, next ident.Signed, lanes ...*Lane) Step {
	body := must(ledger.CharterBody{Charter: next, Freezes: v.Freezes(append(slices.Clip(lanes), owner)...)}.Encode())
	signed := must(ledger.DriverOf(v.Charter, v.Driver().Vote).SignEntry(owner.Draft(ledger.KindMandate, body)))
	return Step{Signed: signed, Entry: must(ledger.VerifyEntry(signed)), Body: body}
}

// Take brings the successor of a step into force, and returns its final link.
func (v *Following) Take(owner *Lane, s ledger.Step, lanes ...*Lane) ledger.Link {
	next := v.Mandated(s)
	step := v.Drive(owner, next, lanes...)
	link := v.Final(step)
	owner.Advance(step)
	v.GoOver(next)
	v.Chain = must(v.Chain.Append(link))
	return link
}

// Succeed is Vault.Succeed that extends the chain.
func (v *Following) Succeed(owner *Lane, next ident.Signed, waited bool, lanes ...*Lane) ledger.Link {
	link := v.Vault.Succeed(owner, next, waited, lanes...)
	v.Chain = must(v.Chain.Append(link))
	return link
}

// Seat gives a server a vote in a successor that the owner drafts.
func (v *Following) Seat(next *ledger.Charter, s ledger.Server) {
	word, key := v.Word(s)
	next.Keys = append(next.Keys, word)
	next.Candidates = slices.DeleteFunc(slices.Clone(next.Candidates), func(c ledger.Server) bool { return c.Operator == s.Operator })
	next.Members = append(next.Members, ledger.Member{Operator: s.Operator, Name: s.Name, Node: s.Node, Vote: key, Zone: s.Zone, Certified: s.Certified})
	slices.SortFunc(next.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
}
