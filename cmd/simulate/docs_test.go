package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"simulacrum/scenarios/runner"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/cli/output"
)

// shellWords splits a line as a shell does, up to a comment, a pipe or the next command.
func shellWords(line string) (words []string) {
	word, open, any := "", rune(0), false
	end := func() {
		if any {
			words = append(words, word)
		}
		word, any = "", false
	}
	for _, c := range line {
		switch {
		case open != 0:
			if c == open {
				open = 0
			} else {
				word += string(c)
			}
		case c == '\'' || c == '"':
			open, any = c, true
		case c == ' ' || c == '\t':
			end()
		case c == '#' && !any, c == '|', c == ';', c == '&', c == '>':
			end()
			return words
		default:
			word, any = word+string(c), true
		}
	}
	end()
	return words
}

// variables stand for what a scheduler or a shell puts in their place.
var variables = strings.NewReplacer("$SLURM_ARRAY_TASK_ID", "3", "$(JOB_COMPLETION_INDEX)", "3", "${{ matrix.shard }}", "3", "{}", "3",
	"$GITHUB_SHA", "0123456789abcdef0123456789abcdef01234567")

// substitution matches a command whose output the shell inserts, such as $(mktemp -d).
var substitution = regexp.MustCompile(`\$\([^()]*\)`)

// arguments returns those of simulate in a line, also where another program starts it. A command
// substitution among them counts as one word.
func arguments(line string) (args []string, ok bool) {
	line = substitution.ReplaceAllStringFunc(variables.Replace(line), func(command string) string {
		if strings.Contains(command, "simulate") {
			return command
		}
		return "substituted"
	})
	words := shellWords(line)
	for i, w := range words {
		if w == "simulate" || strings.HasPrefix(w, "./") && strings.HasSuffix(w, "/simulate") && (i == 0 || words[i-1] != "test") {
			args := words[i+1:]
			if end := slices.Index(args, ":::"); end >= 0 {
				args = args[:end]
			}
			return args, true
		}
		if strings.Contains(w, "simulate ") {
			return arguments(w)
		}
	}
	return nil, false
}

// documented returns the lines of a page's blocks, with continued lines joined, and the code in its text.
func documented(t *testing.T, page string) []string {
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for i, part := range strings.Split(string(text), "```") {
		if i%2 == 1 {
			lines = append(lines, strings.Split(strings.ReplaceAll(part, "\\\n", ""), "\n")...)
			continue
		}
		for j, code := range strings.Split(part, "`") {
			if j%2 == 1 {
				lines = append(lines, code)
			}
		}
	}
	return lines
}

// TestDocumentedCommands checks the flags and paths of each command line in the documentation, in
// blocks and in the text.
func TestDocumentedCommands(t *testing.T) {
	// The page of commands has their synopses, such as "simulate -seed N", which do not parse.
	names := slices.DeleteFunc(manualPageNames(t), func(name string) bool { return name == commandsPage })
	read := 0
	for _, name := range append(names, "ARCHITECTURE.md", "examples/README.md", ".github/workflows/ci.yml") {
		page := filepath.Join(repositoryRoot, name)
		lines := documented(t, page)
		if filepath.Ext(page) == ".yml" {
			text, _ := os.ReadFile(page)
			lines = regexp.MustCompile(`(?m)\./simulate -.*$`).FindAllString(string(text), -1)
		}
		for _, line := range lines {
			if _, ok := arguments(line); ok {
				read++
			}
			if err := checkCommandLine(line); err != nil {
				t.Errorf("%s: %s\n%v", page, line, err)
			}
		}
	}
	if read < 80 {
		t.Errorf("only %d command lines were found", read)
	}
}

// repositoryPath matches a word that names a file or a package of this repository. Samples use other
// folders below cmd for the reader's own programs.
var repositoryPath = regexp.MustCompile(`^(?:\./|CHECKOUT/)?((?:checker|cluster|db|examples|internal|scenarios|sim|simtest|workloads)/[\w/-]+(?:\.[a-z]+)?)$`)

// checkCommandLine returns an error if a line names a path of the repository that does not exist, or
// gives simulate a subcommand, a flag or a built-in scenario that it lacks. It runs nothing.
func checkCommandLine(line string) error {
	for _, word := range shellWords(line) {
		if m := repositoryPath.FindStringSubmatch(word); m != nil {
			if _, err := os.Stat(filepath.Join(repositoryRoot, m[1])); err != nil {
				return err
			}
		}
	}
	args, _ := arguments(line)
	if len(args) > 0 && args[0] == "--" { // a debugger's separator
		args = args[1:]
	}
	if len(args) == 0 || args[0] == "help" {
		return nil
	}
	if !strings.HasPrefix(args[0], "-") {
		return checkSubcommand(args[0], args[1:])
	}
	o, err := flags.Parse(args)
	if err != nil {
		return err
	}
	for _, name := range o.Scenarios {
		if name != "all" && filepath.Ext(name) != ".toml" && !slices.Contains(runner.Scenarios{}.Scenarios(), name) {
			return fmt.Errorf("unknown scenario %s", name)
		}
	}
	return nil
}

// checkSubcommand returns an error unless the subcommand's help names each flag among args.
func checkSubcommand(name string, args []string) error {
	i := slices.IndexFunc(commands, func(c subcommand) bool { return c.name == name })
	if i < 0 {
		return fmt.Errorf("unknown subcommand %s", name)
	}
	var usage bytes.Buffer
	commands[i].run(&output.Console{Out: &usage, Err: &usage}, []string{"-help"})
	known := append(strings.Fields(usage.String()), "-help")
	for _, arg := range args {
		if arg == "--" {
			break
		}
		if strings.HasPrefix(arg, "-") && !slices.Contains(known, arg) {
			return fmt.Errorf("the help of simulate %s lacks %s", name, arg)
		}
	}
	return nil
}

func TestWrongCommandLines(t *testing.T) {
	for _, line := range []string{
		"simulate -sed 1",
		"simulate -scenario gone",
		"simulate -scenario examples/gone.toml",
		"simulate gone",
		"simulate exec -each -- npm test",
		"dlv exec ./simulate -- -brake 1",
		"go doc ./sim/gone",
	} {
		if checkCommandLine(line) == nil {
			t.Errorf("%q is accepted", line)
		}
	}
}

// job has the fields of a Job of batch/v1 that a sweep needs, and those that it is often given.
type job struct {
	APIVersion string `yaml:"apiVersion"`
	Kind       string
	Metadata   struct {
		Name, Namespace string
		GenerateName    string `yaml:"generateName"`
		Labels          map[string]string
	}
	Spec struct {
		CompletionMode          string `yaml:"completionMode"`
		Completions             int
		Parallelism             int
		ActiveDeadlineSeconds   int `yaml:"activeDeadlineSeconds"`
		BackoffLimit            int `yaml:"backoffLimit"`
		BackoffLimitPerIndex    int `yaml:"backoffLimitPerIndex"`
		MaxFailedIndexes        int `yaml:"maxFailedIndexes"`
		TTLSecondsAfterFinished int `yaml:"ttlSecondsAfterFinished"`
		PodFailurePolicy        struct {
			Rules []struct {
				Action      string
				OnExitCodes struct {
					ContainerName string `yaml:"containerName"`
					Operator      string
					Values        []int
				} `yaml:"onExitCodes"`
				OnPodConditions []struct{ Type, Status string } `yaml:"onPodConditions"`
			}
		} `yaml:"podFailurePolicy"`
		Template struct {
			Metadata struct{ Labels map[string]string }
			Spec     struct {
				RestartPolicy string `yaml:"restartPolicy"`
				Containers    []struct {
					Name, Image   string
					Command, Args []string
					Resources     struct{ Requests, Limits map[string]string }
					VolumeMounts  []struct {
						Name      string
						MountPath string `yaml:"mountPath"`
					} `yaml:"volumeMounts"`
				}
				Volumes []struct {
					Name                  string
					PersistentVolumeClaim struct {
						ClaimName string `yaml:"claimName"`
					} `yaml:"persistentVolumeClaim"`
				}
			}
		}
	}
}

// shardsOf is into how many parts a command line divides its sweep.
func shardsOf(t *testing.T, args []string) int {
	t.Helper()
	o, err := flags.Parse(args)
	if err != nil {
		t.Fatalf("%v: %v", args, err)
	}
	return o.Shards
}

// The example for Kubernetes has no field that a Job lacks, and starts as many workers as the
// sweep has shards.
func TestKubernetesExample(t *testing.T) {
	text := []byte(repositoryFile(t, "examples/fleet/job.yaml"))
	decode := func(text []byte) (j job, err error) {
		d := yaml.NewDecoder(bytes.NewReader(text))
		d.KnownFields(true)
		return j, d.Decode(&j)
	}
	j, err := decode(text)
	if err != nil {
		t.Fatal(err)
	}
	if j.APIVersion != "batch/v1" || j.Kind != "Job" || j.Spec.CompletionMode != "Indexed" || j.Spec.Template.Spec.RestartPolicy != "Never" {
		t.Errorf("it is no Indexed Job whose pods end: %+v", j)
	}
	c := j.Spec.Template.Spec.Containers[0]
	args, _ := arguments(strings.Join(append(c.Command, c.Args...), " "))
	if n := shardsOf(t, args); n != j.Spec.Completions {
		t.Errorf("%d workers make %d shards", j.Spec.Completions, n)
	}
	if _, err := decode(bytes.Replace(text, []byte("backoffLimitPerIndex"), []byte("backoffLimitPerindex"), 1)); err == nil {
		t.Error("a field that a Job lacks is read")
	}
}

// sbatchOptions are the options of sbatch that the documentation uses, with what each takes.
var sbatchOptions = map[string]*regexp.Regexp{
	"array":         regexp.MustCompile(`^0-(\d+)(%\d+)?$`),
	"cpus-per-task": regexp.MustCompile(`^\d+$`),
	"mem":           regexp.MustCompile(`^\d+[KMGT]?$`),
	"wrap":          regexp.MustCompile(`^simulate `),
}

// The examples for Slurm and GNU parallel, and the matrix of this repository's workflow, start
// as many workers as their sweeps have shards.
func TestSchedulerExamples(t *testing.T) {
	arrays, parallels := 0, 0
	for _, line := range documented(t, "../../docs/sweeps.md") {
		words := shellWords(line)
		if len(words) < 2 {
			continue
		}
		args, _ := arguments(line)
		switch words[0] {
		case "sbatch":
			arrays++
			given := map[string]string{}
			for rest := words[1:]; len(rest) > 0; rest = rest[1:] {
				name, value, ok := strings.Cut(strings.TrimPrefix(rest[0], "--"), "=")
				if !ok && len(rest) > 1 {
					rest = rest[1:]
					value = rest[0]
				}
				if form := sbatchOptions[name]; form == nil || !form.MatchString(value) {
					t.Errorf("sbatch does not take --%s %q", name, value)
				}
				given[name] = value
			}
			last := sbatchOptions["array"].FindStringSubmatch(given["array"])
			if n := shardsOf(t, args); len(last) == 0 || last[1] != strconv.Itoa(n-1) || n > 1000 {
				t.Errorf("the array %s makes %d shards", given["array"], n)
			}
		case "parallel":
			parallels++
			if want := "{0.." + strconv.Itoa(shardsOf(t, args)-1) + "}"; words[len(words)-1] != want {
				t.Errorf("the last of %q is not %s", line, want)
			}
		}
	}
	if arrays == 0 || parallels == 0 {
		t.Errorf("%d examples for Slurm and %d for GNU parallel", arrays, parallels)
	}
	text, err := os.ReadFile("../../.github/workflows/ci.yml")
	if err != nil {
		t.Fatal(err)
	}
	var workflow struct {
		Jobs map[string]struct {
			Strategy struct{ Matrix struct{ Shard []int } }
			Steps    []struct{ Run string }
		}
	}
	if err := yaml.Unmarshal(text, &workflow); err != nil {
		t.Fatal(err)
	}
	shards := 0
	for _, step := range workflow.Jobs["sweep"].Steps {
		if args, ok := arguments(step.Run); ok && len(args) > 0 {
			shards += shardsOf(t, args)
		}
	}
	if matrix := workflow.Jobs["sweep"].Strategy.Matrix.Shard; shards == 0 || len(matrix) != shards || slices.Max(matrix) != shards-1 {
		t.Errorf("the matrix %v makes %d shards", matrix, shards)
	}
}
