// Package linkguard holds the one rule for links: when root writes, changes owners or hands files
// over, it follows another user's link only to what that user owns. It does not know who should own
// what root makes; package owner does. It stands on file descriptors: each part of a path is opened
// from the part before it, and the opened file is judged, so a link that is swapped meanwhile gains nothing.
// Linux opens the way to a folder in one call, if no link lies on it.
//
// For example, the user deploy owns the link /srv/current. Root writes /srv/current/index.php if the
// link leads to a folder of deploy's, and gets ErrForeignLink if it leads to /etc. In detail:
//
//   - A link of root's is followed wherever it lies and wherever it leads.
//   - Another user's link is followed to its end, through further links, and that user must own the end.
//     A ".." later in the same path must also lead to a folder of that user's.
//   - A file is created through another user's dangling link only in a folder of that user's.
//   - Where the system lets users make hard links to the files of others, a file with several names counts
//     as a link if users can write to its folder. It must then belong to the folder's owner.
//   - No link is followed that the kernel would refuse, whoever owns it.
//
// For a user other than root, and on Windows, every function is that of package os. The program
// changes files through this package alone, which a test in internal/dev/archtest checks.
//
// PinFolder and PinPath extend the rule to other calls and programs that take a path. They give the call a path that
// leads to the opened folder, whatever is renamed meanwhile. Without /proc/self/fd, the folder is judged just before
// the call, and keeps its ordinary path.
//
// CheckTrusted says whether another user can change a file, which matters for one that names commands or secrets.
package linkguard
