// Package ledger knows the structures that a vault's truth is made of (charters,
// grants, entries, votes, certificates and what goes with them), the quorum
// arithmetic, and the rules by which a member judges a proposal. It does not know
// a network, a disk or a clock: times and what a member remembers are handed in,
// and it has no key that opens anything. It stands on internal/ident,
// internal/typed, internal/wire and erasure; the bytes are those of docs/spec/format.md, section 6.
//
// # Why one package
//
// The structures embed each other, and share unexported signing, parsing and validation.
// Verified values such as Charter carry unexported state that only verification sets; a
// split would have to export ways to build them unverified.
//
// # Files
//
//   - Encoding and signatures: label, field, limits, errors.
//   - Charters and their succession: charter, charterrules, checkcharter, chain,
//     succession, freeze, loss, rescue, checkrescue.
//   - The members' own successors: follow, server, step, steplimits, draft, endorsement,
//     mandate, turn, writer, base.
//   - Identities and rights: nodecert, memberkey, votekeys, grant, vaultgrant, join.
//   - Commits: entry, body, refset, proposal, attempt, vote, certificate, ack, link; check
//     and checkcommit decide whether a member may vote.
//   - Quorum arithmetic: quorum.
//   - Deletion: request, opinion, judge, free, release, undo.
//   - Custody: receipt, placement, margin, inventory.
//   - Members' signed answers: answer, heads, held, placed, segments, standing,
//     auditreport.
//   - Proofs for third parties: proof, evidence.
package ledger
