//go:build slow

package main

import (
	"context"
	"crypto/x509"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/shipped"
	"holdfast/internal/version"
)

var releasedImage = flag.String("image", "", "the OCI archive to test (default: one with the program as the tests build it)")

func TestImageHasAuthorities(t *testing.T) {
	if n := strings.Count(string(authorities()), "BEGIN CERTIFICATE"); n < 50 || !x509.NewCertPool().AppendCertsFromPEM(authorities()) {
		t.Errorf("%d certificates", n)
	}
}

// service has the fields of a compose service that decide how it runs.
type service struct {
	Command     []string          `yaml:"command"`
	Environment map[string]string `yaml:"environment"`
	ReadOnly    bool              `yaml:"read_only"`
	CapDrop     []string          `yaml:"cap_drop"`
	Healthcheck struct {
		Test []string `yaml:"test"`
	} `yaml:"healthcheck"`
}

func guidesService(t *testing.T) service {
	var compose struct {
		Services map[string]service `yaml:"services"`
	}
	text, err := os.ReadFile("../../../docs/ops/docker/s3.yaml")
	if err == nil {
		err = yaml.Unmarshal(text, &compose)
	}
	if err != nil {
		t.Fatal(err)
	}
	return compose.Services["s3"]
}

// runtimeIn is podman with all its files in one folder. Its containers have only their own loopback.
type runtimeIn struct {
	*testing.T
	dir string
}

func (r runtimeIn) try(args ...string) (string, error) {
	own := []string{
		"--root", r.dir + "/root", "--runroot", r.dir + "/run", "--tmpdir", r.dir + "/tmp",
		"--storage-driver", "vfs", "--cgroup-manager", "cgroupfs", "--events-backend", "none", "--runtime", "runc",
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	out, err := exec.CommandContext(ctx, "podman", append(own, args...)...).CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func (r runtimeIn) must(args ...string) string {
	r.Helper()
	out, err := r.try(args...)
	if err != nil {
		r.Fatalf("podman %s: %v: %s", args[0], err, out)
	}
	return out
}

const testID, testSecret = "shop", "a secret of the test"

// start runs a service under a host name, and waits for its health check.
func (r runtimeIn) start(s service, host string, more []string) {
	r.Helper()
	args := []string{
		"run", "--detach", "--pull=never", "--name", host, "--hostname", host, "--network=none",
		"--ulimit=nofile=4096:4096", "--ulimit=nproc=4096:4096", // the defaults may be above the limits of this machine
		"--log-driver=k8s-file", "--volume", "data:/data", "--user", "12345:12345", "--security-opt=no-new-privileges",
	}
	if s.ReadOnly {
		args = append(args, "--read-only", "--read-only-tmpfs=false")
	}
	for _, name := range s.CapDrop {
		args = append(args, "--cap-drop", name)
	}
	given := map[string]string{"HOLDFAST_ACCESS_KEY": testID, "HOLDFAST_SECRET_KEY": testSecret}
	for name, value := range s.Environment {
		args = append(args, "--env", name+"="+os.Expand(value, func(string) string { return given[name] }))
	}
	r.must(slices.Concat(args, more, []string{"holdfast:" + version.Number}, s.Command)...)
	isRunning := func() bool { return r.must("inspect", "--format", "{{.State.Running}}", host) == "true" }
	for end := time.Now().Add(4 * time.Minute); isRunning() && time.Now().Before(end); {
		if _, err := r.try(append([]string{"exec", host}, s.Healthcheck.Test[1:]...)...); err == nil {
			return
		}
	}
	r.Fatalf("the container is not ready: %s", r.must("logs", host))
}

// aws runs aws-cli in a container's network.
func (r runtimeIn) aws(host, input string, args ...string) string {
	r.Helper()
	pid := r.must("inspect", "--format", "{{.State.Pid}}", host)
	cmd := exec.CommandContext(r.Context(), "nsenter", append([]string{"--net", "--target", pid, "aws", "s3"}, args...)...)
	cmd.Stdin = strings.NewReader(input)
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + r.dir, "AWS_EC2_METADATA_DISABLED=true", "AWS_ENDPOINT_URL=http://127.0.0.1:9000",
		"AWS_REGION=us-east-1", "AWS_ACCESS_KEY_ID=" + testID, "AWS_SECRET_ACCESS_KEY=" + testSecret,
	}
	out, err := cmd.CombinedOutput()
	if err != nil {
		r.Fatalf("aws s3 %s: %v: %s", args[0], err, out)
	}
	return string(out)
}

// imageToTest returns an archive, and what its container needs besides. Unlike a release, the tests' program uses the C library.
func imageToTest(t *testing.T) (archive string, flags []string) {
	if *releasedImage != "" {
		return *releasedImage, nil
	}
	r := release{out: t.TempDir(), version: version.Number, date: time.Unix(1e9, 0)}
	var binary []byte
	shipped.With(func(program string) int {
		binary, _ = os.ReadFile(program) // an empty one is refused below
		return 0
	})
	image := func(files []file) ([]byte, error) { return r.image(strings.TrimPrefix(host, "linux/"), files) }
	if err := r.write("image.tar", image, []file{{"holdfast", 0o755, binary}}); err != nil || len(binary) == 0 {
		t.Fatal("no image:", err)
	}
	for _, dir := range []string{"/lib", "/lib64"} {
		if _, err := os.Stat(dir); err == nil {
			flags = append(flags, "--volume", dir+":"+dir+":ro")
		}
	}
	return filepath.Join(r.out, "image.tar"), flags
}

func TestImageServesS3(t *testing.T) {
	effort.Slow(t)
	for _, program := range []string{"podman", "runc", "nsenter", "aws"} {
		if _, err := exec.LookPath(program); err != nil || os.Geteuid() != 0 {
			t.Skip("it needs root and", program)
		}
	}
	dir, err := os.MkdirTemp("", "image") // podman limits the length of its paths
	if err != nil || os.Chmod(dir, 0o711) != nil {
		t.Fatal(err)
	}
	r, s := runtimeIn{t, dir}, guidesService(t)
	t.Cleanup(func() {
		_, _ = r.try("rm", "--all", "--force", "--time=0")
		_ = os.RemoveAll(dir)
	})
	archive, flags := imageToTest(t)
	r.must("load", "--input", archive)

	r.start(s, "first", flags)
	if buckets := r.aws("first", "", "ls"); !strings.Contains(buckets, "photos") || !strings.Contains(buckets, "invoices") {
		t.Errorf("the buckets: %s", buckets)
	}
	r.aws("first", "an invoice", "cp", "-", "s3://invoices/1.txt")
	r.must("kill", "--signal=KILL", "first")
	r.must("wait", "first")

	r.start(s, "second", flags)
	if got := r.aws("second", "", "cp", "s3://invoices/1.txt", "-"); got != "an invoice" {
		t.Errorf("after the kill: %q", got)
	}
	r.must("stop", "--time=60", "second")
	if code := r.must("inspect", "--format", "{{.State.ExitCode}}", "second"); code != "0" {
		t.Errorf("a stop has ended with %s", code)
	}
	logs := r.must("logs", "first") + r.must("logs", "second")
	if strings.Contains(logs, testSecret) || !strings.Contains(logs, "the kit is still in /data/kit/") {
		t.Errorf("the log must name the kit, and not the secret:\n%s", logs)
	}
}
