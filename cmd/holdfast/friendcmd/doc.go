// Package friendcmd is holdfast offsite keep, which a friend types on the machine that keeps a copy, and its service.
// It holds no rule of what is kept, and stands on offsite/friend.
package friendcmd
