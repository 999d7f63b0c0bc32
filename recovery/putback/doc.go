// Package putback moves restored sources from a recovery's target to their old paths, and knows what must stay behind.
// It trusts no path and no file of a snapshot, and asks no one: the caller has the owner accept each path first.
// It stands on the file system alone.
package putback
