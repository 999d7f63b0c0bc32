package requests

var ReleaseSegments = releaseSegments
