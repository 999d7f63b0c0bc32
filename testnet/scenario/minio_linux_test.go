//go:build slow

package scenario

import (
	"os/exec"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/testnet"
)

// oldMinIO starts a MinIO with one of each thing that the page carries.
const oldMinIO = `export MINIO_URL=http://127.0.0.1:9100 MINIO_ROOT_USER=root MINIO_ROOT_PASSWORD=secret-of-the-test
export MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CALLHOME_ENABLE=off MC_UPDATE=off
minio server --quiet --address 127.0.0.1:9100 disk > minio.log 2>&1 &
trap "kill -9 $!" EXIT
until mc alias set old "$MINIO_URL" "$MINIO_ROOT_USER" "$MINIO_ROOT_PASSWORD" && mc mb --with-versioning old/photos; do kill -0 $!; sleep 1; done
mc mb old/unused
mc mb --with-lock old/tax
mc retention set --default governance 2d old/tax
curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -u "$MINIO_ROOT_USER:$MINIO_ROOT_PASSWORD" -T photos/empty "$MINIO_URL/tax/2020/expired" \
	-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -H 'Content-MD5: 1B2M2Y8AsgTpgAmY7PhCfg==' -H 'x-amz-meta-year: 2020' -H 'x-amz-tagging: paid=yes' \
	-H 'x-amz-object-lock-mode: COMPLIANCE' -H "x-amz-object-lock-retain-until-date: $(date -u -d '5 seconds' +%FT%TZ)"
expiry=$(date -d '6 seconds' +%s)
mc cp photos/empty old/tax/
mc legalhold set old/tax/empty
mc cp --recursive --attr 'Cache-Control=max-age=60;Color=blue' --tags 'a=1&b=two words' photos/ old/photos/
mc tag set old/photos 'team=web shop'
mc ilm rule add --expire-days 30 --prefix tmp/ old/photos
mc anonymous set download old/photos/2026/
until [ "$(date +%s)" -ge "$expiry" ]; do sleep 1; done
`

const sameSettings = `
mc anonymous list new/photos | grep -Fx 'photos/2026/* => readonly'
test "$(mc anonymous list new/photos | wc -l)" = 1
mc version info new/photos | grep enabled
mc tag list new/photos | grep 'web shop'
mc ilm rule export new/photos | grep tmp/
mc retention info --default new/tax | grep 2DAYS
`

// The page that moves a MinIO's buckets works as typed, and its verification finds what differs.
func TestMoveFromMinIO(t *testing.T) {
	effort.Slow(t)
	for _, program := range []string{"minio", "mc", "rclone", "jq", "curl"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}
	t.Parallel()
	page := readSections(t, "Move from MinIO")
	w := newWorld(t, Config{Network: testnet.Config{Nodes: 4}, Code: "2/4"})
	outside, err := w.Net.Outside()
	apart(t, err)
	must(t, err)
	w.Machine.Place = outside.Start
	term := newTerminal(t, w.Machine)
	g := startGateway(t, w.Machine, term.home, "serve", "s3", "--anonymous")
	defer g.kill()
	g.await(t, "the gateway is ready", g.ready.Load)
	const content, metadata = "Verify", "Compare the metadata"
	verify := func(heading, verdict string) string {
		return "{\n" + page[heading].commands + "} > verdicts\ncat verdicts\ngrep -x 'tax: the same' verdicts\n" +
			"grep -x 'unused: the same' verdicts\ngrep -x 'photos: " + verdict + "' verdicts"
	}
	must(t, term.run("", strings.Join([]string{
		oldMinIO, page["Connect"].commands, page["Make the buckets"].commands, page["Copy the objects"].commands,
		page["Finish the locks"].commands, sameSettings, verify(content, "the same"), verify(metadata, "the same"),
		"mc tag set old/photos/empty a=2", verify(metadata, "DIFFERENT"),
		"mc cp --preserve old/photos/empty new/photos/empty", verify(metadata, "the same"),
		"mc cp buckets.txt old/photos/empty", verify(content, "DIFFERENT"),
		"mc rb new/unused", verify("Move with rclone alone", "the same"),
	}, "\n")))
}
