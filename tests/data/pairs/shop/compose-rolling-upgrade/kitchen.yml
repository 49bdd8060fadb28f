# Broken: the new version passes its health check, but has lost the page of the cart.
compose:
  files: [compose.yaml]
multisuites:
- name: shop
  steps:
  - rolling:
      over: web
      canary: 1
      steps:
      - {step: "converge {{member.suite}}", environment: {VERSION: 2, PAGE: "<%= ENV['BROKEN'] == '1' ? 'basket' : 'cart' %>"}}
      after:
      - {step: "exec {{member.suite}}", command: "wget -qO- http://127.0.0.1/cart", expect: {contains: version 2}}
