#include "backup/redact_objects.h"
#include "base/text.h"
#include "redis/log_text.h"
#include "redis/password_places.h"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <string>
#include <vector>

using namespace redisctl;

namespace {

// No server uses a password, so only the scanner can find one.
std::string as_in_backup(const std::string& text) {
    nlohmann::json map{{"kind", "ConfigMap"}, {"data", {{"file", text}}}};
    hide_passwords({&map}, {.complete = true});
    return map["data"]["file"];
}

std::string as_in_log(const std::string& text) {
    redis::LogRedactor redactor;
    std::string shown;
    for (const std::string_view line : split(text, '\n')) shown += redactor.redact(line) + '\n';
    shown.pop_back();
    return shown;
}

// A backup changes only the password, a log hides from the same byte on, and harden notices it.
void check_hidden_everywhere(const std::string& text) {
    CAPTURE(text);
    const std::string password = "Zq8vN2";
    const size_t at = text.find(password);
    const std::string start = text.substr(0, at) + "(hidden)";
    CHECK(as_in_backup(text) == start + text.substr(at + password.size()));
    CHECK(as_in_log(text).find(password) == std::string::npos);
    // A log cannot wait for the next line, so it also hides the user of an AUTH that goes on there.
    if (text.find('\n') == std::string::npos) CHECK(as_in_log(text) == start);
    CHECK(first_password(text) == at);
}

std::string spelled_command(const std::vector<std::string>& words, const std::string& quote,
                            const std::string& separator) {
    std::string text;
    for (const std::string& word : words) {
        if (!text.empty()) text += separator;
        text.append(quote).append(word).append(quote);
    }
    return text;
}

}  // namespace

TEST_CASE("backups, logs and harden agree on each keyword, quoting and separator") {
    const std::vector<std::vector<std::string>> commands{{"redis-server", "--requirepass", "Zq8vN2", "--port", "1"},
                                                         {"--masterauth", "Zq8vN2"},
                                                         {"--primaryauth", "${PW:-Zq8vN2}"},
                                                         {"--tls-key-file-pass", "${A:-${B:-Zq8vN2}}"},
                                                         {"--redis.password", "Zq8vN2"},
                                                         {"--tls-alt-key-file-pass", "Zq8vN2"},
                                                         {"config", "set", "ldap.search_bind_passwd", "Zq8vN2"},
                                                         {"sentinel", "set", "redis-auth", "auth-pass", "Zq8vN2"},
                                                         {"--user", "x", "on", ">Zq8vN2", "+@all"},
                                                         {"--user", "x", "on", "<Zq8vN2"},
                                                         {"--sentinel", "auth-pass", "main", "Zq8vN2"},
                                                         {"redis-cli", "-h", "a", "-a", "Zq8vN2", "ping"},
                                                         {"redis-cli", "--pass", "Zq8vN2"},
                                                         {"redis-cli", "AUTH", "Zq8vN2"},
                                                         {"redis-cli", "auth", "bob", "Zq8vN2"},
                                                         {"HELLO", "3", "AUTH", "bob", "Zq8vN2"},
                                                         {"ACL", "SETUSER", "bob", "on", ">Zq8vN2"},
                                                         {"config", "set", "maxmemory", "1", "requirepass", "Zq8vN2"},
                                                         {"sentinel", "set", "main", "auth-pass", "Zq8vN2"},
                                                         {"sentinel", "config", "set", "sentinel-pass", "Zq8vN2"}};
    for (const auto& words : commands)
        for (const std::string quote : {"", "\"", "'", "\\\""}) {
            for (const std::string separator : {" ", "\t ", " \\\n  ", " \\\r\n  "}) {
                const std::string command = spelled_command(words, quote, separator);
                check_hidden_everywhere(command);
                check_hidden_everywhere("+ exec " + command + " || exit");
                if (!quote.empty()) check_hidden_everywhere("ARGS+=(" + command + ")");
            }
            if (quote.empty()) continue;
            for (const std::string separator : {",", ", ", ",\n  "})
                check_hidden_everywhere("[" + spelled_command(words, quote, separator) + "]");
        }
}

TEST_CASE("a directive is found in a file, a comment and a string") {
    for (const std::string line :
         {"requirepass Zq8vN2", "MASTERAUTH Zq8vN2", "sentinel auth-pass main Zq8vN2", "tls-alt-key-file-pass Zq8vN2",
          "search-oss-global-password Zq8vN2", "ldap.search_bind_passwd Zq8vN2", "user y on >Zq8vN2 +@all",
          "user y &* +config|get <Zq8vN2"})
        for (const std::string& text :
             {line, "  " + line + "\r", "# " + line, "#" + line, "echo \"" + line + "\" >x.conf",
              "+ echo '" + line + "'", "printf \"port 1\\n" + line + "\\n\""})
            check_hidden_everywhere(text);
    for (const char* text : {"\"masterauth\" Zq8vN2", "REDIS_PWD=Zq8vN2", "AUTH bob Zq8vN2",
                             "printf 'AUTH Zq8vN2\\r\\nPING\\r\\n' | nc a 1", ": ${REDIS_PASSWORD:=Zq8vN2}",
                             "ARGS+=(\"--redis.password=Zq8vN2\")", R"({"auth":{"password":"Zq8vN2"}})",
                             "redis-cli AUTH Zq8vN2 2>/dev/null", "redis-cli ACL SETUSER bob '>Zq8vN2' >out",
                             "1:M 31 Jan 2026 10:00:00.000 # cannot reach redis://a:Zq8vN2@b"})
        check_hidden_everywhere(text);
}

TEST_CASE("messages, scripts and the stock comments stay in backups and logs") {
    for (const std::string text :
         {"ERR AUTH <password> called without any password configured for the default user.",
          "1:S 31 Jan 2026 10:00:00.000 # Unable to AUTH to MASTER: -WRONGPASS invalid username-password pair",
          "1:S 31 Jan 2026 10:00:00.000 # AUTH failed",
          "NOAUTH Authentication required.",
          "otherwise the HELLO <proto> AUTH <user> <pass> option can be used",
          "-NOAUTH HELLO must be called with the client already authenticated",
          "Warning: Using a password with '-a' or '-u' option on the command line interface may not be safe.",
          "AUTH failed: WRONGPASS invalid",
          "echo \"requirepass is not set\"",
          "echo \"user not found\" >err.log",
          "grep \"masterauth\" file",
          "grep \"requirepass \" f | cut -d \" \" -f2",
          "redis-cli config get requirepass",
          "redis-cli -h auth ping",
          "kubectl get secret \\\n  redis-password -o json",
          "secret \"redis-auth\" not found",
          "self.password = read()",
          "sentinel set redis-auth quorum 2",
          "1:X 31 Jan 2026 10:00:00.000 # +set master redis-auth 10.0.0.1 6379 quorum 2",
          "tls-auth-clients optional",
          "redis-cli AUTH $(cat file)",
          "PWD=work OLDPWD=home",
          "x=${REDIS_PASSWORD:-}",
          "[ \"$1\" = \"--password\" ]",
          R"(tcp-check send-lf "AUTH %[env(AUTH)]\r\n")",
          "# requirepass foobared",
          "# masterauth <master-password>",
          "#   user <username> ... acl rules ...",
          "# sentinel auth-pass <master-name> <password>",
          "#   user alice on +@all -DEBUG ~* >somepassword",
          R"({"automountServiceAccountToken":false,"secret":{"secretName":"a"}})"}) {
        CHECK(as_in_backup(text) == text);
        CHECK(as_in_log(text) == text);
    }
}
