// Package visit shows a vault to a guardian or watcher who has no device in it: requests, news and votes.
// It opens no snapshot and keeps nothing on disk.
package visit
