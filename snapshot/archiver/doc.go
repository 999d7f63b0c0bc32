// Package archiver turns files and streams into the trees of package snapshot. It walks
// the given paths, leaves out what the rules say, reuses what an earlier snapshot has,
// and reads again what changed meanwhile. Content goes into a snapshot.Sink. It knows no
// vault, and nothing of restoring.
//
// # Files
//
//   - Start with archive, which has Archiver and Options. Then read walk, dir and file.
//   - Folders that wait for their files: pending*, partial.
//   - The earlier snapshot: previous*, settled, changes.
//   - Files that change during a backup: passes, moment, merge, torn, walklog.
//   - Databases: database, journal, servers.
package archiver
