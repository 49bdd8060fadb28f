class web (String $greeting) {
  file { '/srv/page': content => "${greeting} in ${facts['color']}\n" }
}
