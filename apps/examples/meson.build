example_build = '-DEXAMPLE_BUILD="' + build_text + '"'

# Tenants of the framework that are not etcd's, and know nothing of it.
subdir('queue')
subdir('orders')
subdir('kv')
subdir('bank')
subdir('planted')
subdir('seats')
test('your_service_page', bank_python, suite: 'tree', args: [files('pages_test.py', '../../docs/your-service.md', 'queue/queue.h', 'queue/main.cc')])
test('your_application_page', bank_python, suite: 'tree',
  args: [files('pages_test.py', '../../docs/your-application.md', 'orders/orders.h', 'orders/main.cc', 'orders/simulation.h')])
test('your_state_machine_page', bank_python, suite: 'tree',
  args: [files('pages_test.py', '../../docs/your-state-machine.md', 'seats/seats.h', 'seats/seatsd.cc', 'seats/seats_sim.cc')])
test('your_token_provider_page', bank_python, suite: 'tree',
  args: [files('pages_test.py', '../../docs/operating/security.md', '../../core/etcd/auth/two_keys_test.cc')])
# Workloads of others on our etcd.
subdir('workloads')
