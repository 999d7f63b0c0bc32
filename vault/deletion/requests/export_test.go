//go:build slow

package requests

var ReleaseSegments = releaseSegments

var DeletionsOf = deletionsOf
