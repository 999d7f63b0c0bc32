package remote

// SameFriend reports whether two addresses may be spaces on one friend's machine.
func (a Address) SameFriend(b Address) bool {
	isAtSameHost := a.Host() != "" && a.Host() == b.Host()
	isSameMachine := a.friend.key == b.friend.key || isAtSameHost
	return a.IsFriend() && b.IsFriend() && isSameMachine
}
