web::greeting: hello
