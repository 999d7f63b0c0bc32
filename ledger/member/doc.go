// Package member is the memory of one member: for each vault that it has accepted, the
// ledger's entries and what it has voted for. It does not know a network, nor who may
// ask, nor any key that opens what it keeps. It stands on package ledger for the rules,
// on one bbolt database for all vaults, and on docs/spec/protocol.md, section 4.
//
// # Terms
//
// A vault's charter names its members. A quorum is enough of them that any two quorums
// share an honest one: three of four. The owner and each device write a lane, which is a
// chain of entries; its newest certified entry is its head. An entry's body has the
// details, such as a snapshot's segments, which are the units in which data is stored.
// A release frees segments.
//
// A place is a charter, a lane, a height in that lane and an attempt at that height. A
// lock is no mutex: it is the stored record of a vote at a place. A floor is the attempt
// below which the member has promised not to vote. The votes of a quorum are a
// certificate, and an ack says that a member has stored one. The acks of a quorum make
// the entry final.
//
// # Invariants
//
//   - A promise is flushed before it is signed: the lock and the entry before a vote, the
//     certificate before an ack, and the floor before a report.
//   - A member votes for at most one entry at a place, also after a crash.
//   - A member that finds its locks lost signs nothing more for that vault, until a
//     charter names another vote key. Rebuild restores the database from the vault's
//     files, but no file has the locks.
//   - A segment must never be both referenced and released. Votes, releases and charter
//     changes are therefore judged against one database, in this one package.
//
// # How a vote becomes durable
//
//  1. A lane's writer sends an entry to all members. [Store.Propose] verifies the
//     signatures, and request.judge applies the rules in a read transaction.
//  2. A body above 256 KiB is flushed to a file of its own. A smaller one goes into the
//     database in the next step.
//  3. vault.change queues the write, so that concurrent changes share one transaction and
//     its flush. In it, the proposal is judged again if the vault may have changed, and
//     request.keep stores the lock, the floor and the entry.
//  4. Only after that flush does Propose sign the vote. After a crash, the lock gives the
//     same proposal the same vote, and refuses any other entry at that place.
//  5. The writer sends the certificate to [Store.Certify]. That stores it by the same kind
//     of transaction, makes the entry the head, and only then signs the ack.
//  6. Within about a minute, vault.settle copies the certified entry to the vault's
//     files, if there is room. Recovery from disks reads those. No answer waits for this.
//
// A writer that gets no quorum opens a later attempt with [Store.Report]. Each member
// raises its floor and shows its certificate for that height, if it has one, and the
// writer must propose the entry of the highest again. So a final entry is never replaced,
// though a head that is not final can be. A member that was away catches up through
// [Store.Adopt].
//
// # The states of a release
//
// releasestate.go holds every change of a release's state, and reads no clock or database. These are the main
// transitions; TestReleaseTransitions lists all of them.
//
//	consented  to trash      by the certificate, which also starts a release there
//	trash      to permanent  when the trash time is over, or an order ends it
//	trash      to signed     by an undo in time
//	trash      to held       by an undo that must wait, one of another release of the request, or one that f+1 members report
//	trash      to refuted    by an entry under a later charter that contradicts it
//	held       to signed     by the undo
//	held       to permanent  when no quorum is possible; so does signed
//	signed     to undone     by the undo's certificate; so do trash and held
//
// A member that cannot know a release's age starts it as permanent, and still waits for the trash time. In a vault that
// follows its operators, the consents' clocks may prove the release young enough for an undo. The tests apply
// every event to every reachable state, with a clock that jumps both ways, and check these rules:
//
//   - A member lets holders erase only when the release is permanent, its trash time is over, and the clock is trusted.
//   - A member never lets holders erase while the release is held, signed, undone or refuted. No event leaves undone.
//   - A member signs an undo only if it came in time, and never for a permanent release.
//
// # Mutexes
//
// A call that needs several of these takes them from top to bottom. A plain read needs none.
//
//	vault.ownerFiles  Propose and Adopt, in the owner's lane
//	vault.lockEntry   a call that may write the file of that entry
//	vault.files       settle, and the repair of an entry's file
//	vault.releasing   a call that stores a request, a veto, a release or the like
//	vault.needing     a scan for the segments that snapshots still need
//	vault.changing    shared by changes; changeJudged holds it alone, so that its
//	                  scan stays true and delays no other vault
//	group.turn        the caller that writes the queued changes of all vaults
//
// Store.mu guards the map of vaults, and vault.mu the state of the background work.
//
// # Files
//
// Read propose.go, vault.go, group.go, certify.go and take.go first. Then, by topic:
//
//   - Storage: store, index, files, settle, drafts, packing.
//   - Voting: lock, lane, view, report, adopt, rollback.
//   - Deletion: docket, judge, needs, consent, release, undo, inherit, holds, releasestate.
//   - Charter changes: freeze, chain, force, rescue, keys.
//   - Charter changes by the members: endorse, barred, postpone, leave, mandate, turn.
//   - Who holds which shard: custody, table, placement, moves.
//   - Lost or damaged databases: memory, forgotten, rebuild.
//   - Limits: room, shares, idle.
package member
