io_deps = [base_dep]
io_sources = files('address.cc', 'budget.cc', 'certificate.cc', 'measures.cc', 'memory_ledger.cc', 'network.cc', 'label_counts.cc')
io_lib = static_library('lockstep_io', io_sources, kwargs: library_settings, dependencies: io_deps)
io_dep = declare_dependency(link_with: io_lib, include_directories: root_inc, dependencies: io_deps)
