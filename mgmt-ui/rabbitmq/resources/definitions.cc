#include <boost/json.hpp>

#include "broker/topology/catalog_definitions.h"
#include "broker/topology/cluster_name.h"
#include "broker/topology/definitions/definitions_diff.h"
#include "broker/topology/definitions/definitions_export.h"
#include "broker/topology/definitions/definitions_file.h"
#include "broker/topology/definitions_import.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/base/body/query_values.h"
#include "mgmt-ui/base/http/multipart.h"
#include "mgmt-ui/http/access/api_logins.h"
#include "mgmt-ui/rabbitmq/resources/json_parts.h"
#include "mgmt-ui/rabbitmq/resources/resources.h"
#include "mgmt-ui/views/directory/snapshots.h"

// Definitions of the broker or of one vhost, out and in. An import is one change, all or nothing;
// with ?dry_run=true it tells what it would do and does not, with ?warnings=true what it left out.

namespace coney::management {

namespace json = boost::json;

namespace {

constexpr std::size_t kMaxDefinitions = std::size_t{512} << 20;  // bytes of JSON

DefinitionsExportHeader header_of(const Call& call, const std::string& cluster_name) {
  return {call.config().server_version, cluster_name};
}

Answer as_file(const Call& call, Answer answer) {
  if (const auto name = call.request.parameter("download")) {
    std::string plain;
    for (char c : *name) {
      if (static_cast<unsigned char>(c) >= ' ' && c != '"' && c != ';' && c != '\x7f') plain += c;
    }
    answer.headers.emplace_back("content-disposition", "attachment; filename=" + plain);
  }
  return answer;
}

// ---- out ----

// Of what existed when it was asked for, however long the client takes to read it: all that an
// entry refers to is in it, whatever is declared and deleted meanwhile.
class ExportBody final : public LongBody {
 public:
  template <typename... Which>
  explicit ExportBody(Snapshot snapshot, const Which&... which)
      : text_(std::move(snapshot), which...) {}
  bool write(std::string& to) override { return text_.write(to); }
  void keep() override {}  // it is all its own

 private:
  DefinitionsExport text_;
};

// The name's vhost alone, if there is one; the answer when that is not in it.
Answer exported(const Call& call, Snapshot snapshot, const std::optional<std::string>& vhost) {
  if (!snapshot) return out_of_memory();
  const std::string name = cluster_name(call.catalog(), call.config());
  const DefinitionsExportHeader header = header_of(call, name);
  std::shared_ptr<LongBody> body;
  if (vhost) {
    const auto& vhosts = snapshot->vhosts;
    const auto found =
        std::ranges::find_if(vhosts, [&](const auto& one) { return one->name == *vhost; });
    if (found == vhosts.end()) return bad_request("vhost_not_found");
    const auto record = *found;
    body = std::make_shared<ExportBody>(std::move(snapshot), header, *record);
  } else {
    body = std::make_shared<ExportBody>(std::move(snapshot), header);
  }
  return as_file(call, long_answer("application/json", std::move(body)));
}

Reply export_later(Call& call, std::optional<std::string> vhost) {
  return Later([&call, vhost = std::move(vhost)](Respond respond) {
    call.snapshots.take([&call, vhost, respond = std::move(respond)](Snapshot snapshot) {
      respond(exported(call, std::move(snapshot), vhost));
    });
  });
}

Reply export_all(Call& call) {
  return export_later(call, std::nullopt);
}

Reply export_vhost(Call& call) {
  if (!call.vhost()) return bad_request("vhost_not_found");
  return export_later(call, call.name("vhost"));
}

// ---- in ----

using Read = boost::system::result<DefinitionsFile, Answer>;

Read definitions_in(const Request& request, const DefinitionsReadOptions& options) {
  const auto document = uploaded_file(request);
  if (!document) return bad_request("the form has no file");
  auto read = parse_definitions(*document, options);
  if (read) return std::move(*read);
  const JsonErrors errors = read.error();
  if (errors.first().pointer.empty()) {
    return not_json("failed_to_parse_json", errors.first().message);
  }
  Faults faults;
  for (const auto& [pointer, message] : errors.all()) {
    faults.report(pointer, json::string(pointer.empty() ? message : pointer + ": " + message));
  }
  return bad_request(faults);
}

json::array texts(const ImportWarnings& warnings) {
  return json::array(warnings.begin(), warnings.end());
}

Answer preview(const DefinitionRecords& existing, const DefinitionsFile& want) {
  Definitions have = copy_of(existing);
  json::array differences;
  for (const Difference& one : diff(have, want.definitions)) {
    json::object entry{{"change", to_string(one.kind)}, {"what", one.what}, {"name", one.name}};
    if (!one.vhost.empty()) entry["vhost"] = one.vhost;
    differences.push_back(std::move(entry));
  }
  json::object body{{"differences", std::move(differences)}};
  ImportWarnings warnings = want.warnings;
  if (auto fault = try_import(std::move(have), want.definitions, warnings))
    body["refused"] = *fault;
  body["warnings"] = texts(warnings);
  return json_answer(body);
}

using UploadedFile = std::shared_ptr<const DefinitionsFile>;

void compare(Call& call, const UploadedFile& want, Respond respond) {
  call.snapshots.take([&call, want, respond = std::move(respond)](const Snapshot& existing) {
    if (!existing) return respond(out_of_memory());
    auto answer = std::make_shared<Answer>();
    call.services.calculate(
        [answer, existing, want] { *answer = preview(*existing, *want); },
        [answer, respond](bool done) { respond(done ? std::move(*answer) : out_of_memory()); });
  });
}

void carry_in(Call& call, const UploadedFile& want, Respond respond) {
  const ImportDefinitions command{{want, &want->definitions}};
  Reply reply = carry_out(call, command, [want](const TopologyAnswer&) { return no_content(); });
  std::get<Later>(reply)(std::move(respond));
}

// The same for who wants to know what of it was left out or does nothing here.
void carry_in_and_tell(Call& call, const UploadedFile& want, Respond respond) {
  const ImportDefinitions command{{want, &want->definitions}};
  Reply reply = carry_out(call, command, [want](const TopologyAnswer& answer) {
    ImportWarnings warnings = want->warnings;
    warnings.insert(warnings.end(), answer.warnings.begin(), answer.warnings.end());
    return json_answer(json::object{{"warnings", texts(warnings)}});
  });
  std::get<Later>(reply)(std::move(respond));
}

// The caller may be the administrator of this vhost alone.
void confine_to_vhost(const Call& call, const std::string& vhost, DefinitionsFile& file) {
  if (!call.caller.principal().backends.names(BackendKind::kLdap) ||
      !tags_depend_on_vhost(call.config().logins))
    return;
  Definitions& all = file.definitions;
  const std::size_t others =
      std::erase_if(all.vhosts, [&vhost](const VhostRecord& each) { return each.name != vhost; });
  if (others + all.users.size() + all.global_parameters.size() != 0)
    file.warnings.emplace_back("users, global parameters and other vhosts are left out");
  all.users.clear();
  all.first_permissions.clear();
  all.global_parameters.clear();
}

// A long document is read elsewhere, beside what others ask for.
Reply import(Call& call, DefinitionsReadOptions options) {
  options.passwords = call.config().passwords;
  Faults faults;
  auto use = read_flag(call.request, "warnings", false, faults) ? carry_in_and_tell : carry_in;
  if (read_flag(call.request, "dry_run", false, faults)) use = compare;
  if (faults.any()) return bad_request(faults);
  return Later([&call, use, options = std::move(options)](Respond respond) {
    auto read = std::make_shared<std::optional<Read>>();
    call.services.calculate(
        [&call, options, read] { read->emplace(definitions_in(call.request, options)); },
        [&call, use, read, respond, vhost = options.vhost](bool done) {
          if (!done) return respond(out_of_memory());
          Read& definitions = **read;
          if (!definitions) return respond(definitions.error());
          if (vhost) confine_to_vhost(call, *vhost, *definitions);
          use(call, std::make_shared<const DefinitionsFile>(std::move(*definitions)), respond);
        });
  });
}

Reply import_all(Call& call) {
  return import(call, {});
}

Reply import_vhost(Call& call) {
  if (!call.vhost()) return not_found("vhost_not_found");
  DefinitionsReadOptions options;
  options.vhost = call.name("vhost");
  return import(call, options);
}

}  // namespace

void add_definitions(RouteTable& table) {
  for (std::string_view path : {"/api/definitions", "/api/all-configuration"}) {
    table.add(path, {get(Need::kAdministrator, export_all),
                     post(Need::kAdministrator, import_all, kMaxDefinitions)});
  }
  table.add("/api/definitions/{vhost}",
            {get(Need::kAdministrator, export_vhost),
             post(Need::kAdministrator, import_vhost, kMaxDefinitions)});
}

}  // namespace coney::management
