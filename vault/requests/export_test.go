package requests

var ReleaseSegments = releaseSegments

var DeletionsOf = deletionsOf
