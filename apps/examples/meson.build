# Services, which link nothing of etcd's.
subdir('queue')
subdir('orders')
subdir('counter')
subdir('embedded')
subdir('kv')
subdir('ledger')
subdir('sharded')
subdir('profiles')
test('your_service_page', python, suite: 'tree', args: [files('pages_test.py', '../../docs/service/writing.md', 'queue/queue.h', 'queue/main.cc')])
test('your_application_page', python, suite: 'tree', args: [files('pages_test.py', '../../docs/service/application.md', 'orders/orders.h')])
test('readme_page', python, suite: 'tree', args: [files('pages_test.py', '../../README.md', 'kv/main.cc')])
# Workloads of others on our etcd.
subdir('workloads')
