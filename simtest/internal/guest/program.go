package guest

import "fmt"

// Program is a compiled module. Any number of guests may run it at the same time, in any number of simulations.
type Program struct {
	engine      engine
	image       *image         // of the memory at the start; nil: the module has it
	frames      *programFrames // nil without an image
	sharesImage bool           // another program closes the image
	translate   func(code []byte, start *image) (engine, error)
}

// engine runs a module as machine code. A guest does the same in every engine, call for call.
type engine interface {
	// run runs one incarnation to its exit status, and frees its memory. It panics if the program traps.
	run(g *guest) (code int, err error)
	close() error
}

// Compile translates a module to machine code. On Linux for amd64, package native does that for a module of Go's, in a
// second for the largest programs. Otherwise Compile is CompilePortable. Both keep the code in the folder cache, unless it is "".
func Compile(module []byte, cache string) (*Program, error) {
	return compile(module, func(code []byte, start *image) (engine, error) {
		if e, err := compileNative(code, start, cache); err == nil {
			return e, nil
		}
		return compilePortable(code, start, cache) // which also says best what is wrong with a module
	})
}

// CompilePortable has wazero translate a module. That takes a minute of processor time for the largest programs; a folder
// for a cache, "" for none, makes it seconds from the second time on. The code is several times slower than that of package
// native, and traps when the program reaches beyond its memory.
func CompilePortable(module []byte, cache string) (*Program, error) {
	return compile(module, func(code []byte, start *image) (engine, error) { return compilePortable(code, start, cache) })
}

func compile(module []byte, translate func(code []byte, start *image) (engine, error)) (*Program, error) {
	p := &Program{translate: translate}
	if code, data, err := split(module); err == nil {
		if p.image, err = newImage(data); err == nil {
			module = code
			p.frames = &programFrames{image: p.image}
		}
	}
	var err error
	if p.engine, err = translate(module, p.image); err != nil {
		if p.image != nil {
			p.image.close()
		}
		return nil, err
	}
	return p, nil
}

// Native reports whether package native has translated the program.
func (p *Program) Native() bool {
	_, portable := p.engine.(*portableEngine)
	return !portable
}

// Close frees the machine code and the initial data. No guest may run.
func (p *Program) Close() error {
	if p.image != nil && !p.sharesImage {
		p.image.close()
	}
	return p.engine.close()
}

// startupCalls are the functions of ownModule that the runtime of every program imports.
var startupCalls = []string{"attach", "layout", "machine", "share_clock", enterCall}

// CheckRuntime returns an error if a module lacks the runtime that simulate build adds. Such a
// module might run, but the simulator would control neither its goroutines nor its machine.
func CheckRuntime(module []byte) error {
	var imports []byte
	for in := module[min(moduleHeader, len(module)):]; len(in) > 0 && imports == nil; {
		section, rest := cutSized(in[1:])
		if in[0] == sectionImport {
			imports = section
		}
		in = rest
	}
	for _, name := range startupCalls {
		if importIndex(imports, ownModule, name) < 0 {
			return missingCallError(name)
		}
	}
	return nil
}

func missingCallError(name string) error {
	return fmt.Errorf("the program does not import %s of %s: build it again with simulate build", name, ownModule)
}
