package node

func examineLimits() Finding {
	return good(checkLimits, "this system has no limit of open files")
}
