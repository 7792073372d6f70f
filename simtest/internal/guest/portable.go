package guest

import (
	"context"
	"errors"
	"fmt"
	"runtime"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"
	"github.com/tetratelabs/wazero/sys"
)

// portableEngine runs a module in wazero.
type portableEngine struct {
	runtime wazero.Runtime
	module  wazero.CompiledModule
	start   *image // nil: the module has its data
}

type guestKey struct{}

func compilePortable(module []byte, start *image, cache string) (engine, error) {
	ctx := context.Background()
	cfg := wazero.NewRuntimeConfigCompiler()
	if cache != "" {
		c, err := wazero.NewCompilationCacheWithDir(cache)
		if err != nil {
			return nil, fmt.Errorf("the cache of compiled programs: %w", err)
		}
		cfg = cfg.WithCompilationCache(c)
	}
	e := &portableEngine{runtime: wazero.NewRuntimeWithConfig(ctx, cfg), start: start}
	if err := e.compile(ctx, module); err != nil {
		return nil, errors.Join(err, e.close())
	}
	return e, nil
}

func (e *portableEngine) compile(ctx context.Context, module []byte) (err error) {
	if err := exportHost(ctx, e.runtime); err != nil {
		return err
	}
	workers := runtime.GOMAXPROCS(0) //determinism:ok the code is the same, however many threads write it
	if e.module, err = e.runtime.CompileModule(experimental.WithCompilationWorkers(ctx, workers), module); err != nil {
		return fmt.Errorf("this is no program that simulate build made: %w", err)
	}
	for _, f := range e.module.ImportedFunctions() {
		module, name, _ := f.Import()
		if _, err := findCall(module, name); err != nil {
			return err
		}
	}
	return nil
}

func (e *portableEngine) close() error { return e.runtime.Close(context.Background()) }

func (e *portableEngine) run(g *guest) (code int, err error) {
	ctx := withMemory(context.WithValue(context.Background(), guestKey{}, g), e.start)
	module, err := e.runtime.InstantiateModule(ctx, e.module, wazero.NewModuleConfig().WithName("").WithStartFunctions())
	if err != nil {
		return 0, err
	}
	defer module.Close(ctx)
	defer g.endMaps()
	defer g.endCoverage()
	defer g.reportSwitches()
	defer g.reportEnding()
	g.stackPointer = func() uint64 { return module.(experimental.InternalModule).Global(0).Get() }
	_, err = module.ExportedFunction("_start").Call(ctx)
	var exit *sys.ExitError
	switch {
	case errors.As(err, &exit):
		return int(exit.ExitCode()), nil
	case err == nil:
		return 0, nil
	case g.inHost:
		// A panic has left a host call: mostly that by which the kernel ends the tasks of a dead process, for which this wait does the same.
		_ = g.task.Sleep(0)
	}
	panic(err)
}

func exportHost(ctx context.Context, r wazero.Runtime) error {
	b := r.NewHostModuleBuilder(wasiModule)
	for _, c := range wasi() {
		c.export(b)
	}
	exit := func(_ context.Context, a []uint64) { panic(sys.NewExitError(uint32(a[0]))) }
	b.NewFunctionBuilder().WithGoFunction(api.GoFunc(exit), []api.ValueType{api.ValueTypeI32}, nil).Export(exitCall)
	if _, err := b.Instantiate(ctx); err != nil {
		return err
	}
	b = r.NewHostModuleBuilder(ownModule)
	for _, c := range own() {
		c.export(b)
	}
	_, err := b.Instantiate(ctx)
	return err
}

func (c hostCall) export(b wazero.HostModuleBuilder) {
	params := make([]api.ValueType, len(c.params))
	for i, p := range c.params {
		params[i] = api.ValueTypeI64
		if p == 'i' {
			params[i] = api.ValueTypeI32
		}
	}
	linked := c.link()
	call := func(ctx context.Context, m api.Module, a []uint64) {
		linked.call(ctx.Value(guestKey{}).(*guest), m.Memory(), a)
	}
	b.NewFunctionBuilder().WithGoModuleFunction(api.GoModuleFunc(call), params, []api.ValueType{api.ValueTypeI32}).Export(c.name)
}
