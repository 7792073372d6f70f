# The usual commands. CONTRIBUTING.md says when to use which.

BASE ?= HEAD
SEEDS ?= 1-3
BUDGET ?= 5m

.PHONY: help install quick short test soak fmt vet sweep packages rules mutants unnoticed rename ci nightly

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z]+:.*## / { printf "make %-9s %s\n", $$1, $$2 }' Makefile

install: ## install simulate
	go install ./cmd/simulate

quick: ## vet and test what the uncommitted change affects (BASE=main, ALL=1)
	@go run ./internal/tools/quick -base '$(BASE)' $(if $(ALL),-all=$(ALL))

short: ## run the fast tests of every package
	go test -short ./...

test: ## run all tests
	go test ./...

soak: ## run all tests at their full sizes
	SIMULACRUM_SOAK=1 go test -timeout 60m ./...

fmt: ## format the code
	go fmt ./...

vet: ## vet all packages, and check imports, determinism and documents
	go vet ./...
	go test ./internal/tools/house

sweep: ## run all scenarios (SEEDS=1-3)
	go run ./cmd/simulate -scenario all -seeds '$(SEEDS)'

packages: ## list all packages with their summaries
	@go list -f '{{.ImportPath}}: {{.Doc}}' ./...

rules: ## list the database's rules with their code
	@go run ./internal/tools/rules

mutants: ## check that the database's mutants still apply and compile
	for dir in patches bugs upgrades; do go run ./internal/tools/mutants -dir internal/tools/mutants/$$dir -check || exit; done

unnoticed: ## list the changed conditions that no test notices (BASE=main, BUDGET=5m)
	@go run ./internal/tools/mutants -auto -conditions -diff '$(BASE)' -budget '$(BUDGET)'

rename: ## change the module's path (MODULE=HOST/PATH)
	@go run ./internal/tools/rename -- "$$MODULE"

ci: ## run all checks that a commit must pass; installs missing programs
	.ci/run

nightly: ## run the checks that are too slow for each commit
	.ci/nightly
