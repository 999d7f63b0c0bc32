// Package restorer turns the trees of package snapshot into files, inside one folder and
// nowhere else. It decides what to replace, keep and delete there, and sets owners, rights
// and times. Content comes out of a snapshot.Source. It knows no vault, and nothing of
// making backups.
//
// # Files
//
//   - Start with restore, which has Restorer and Options. Then read walk, place and file.
//   - What is in the target already: replace, saved, past*, set*, reuse, older, outdated, delete, guard.
//   - Metadata: meta_*, access, owner, time.
//   - Damage and checks: damage, salvage, verify.
package restorer
