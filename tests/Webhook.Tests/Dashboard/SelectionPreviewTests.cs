using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Dashboard;

public sealed class SelectionPreviewTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Lesson = "lesson.completed";
    private const string Course = "course.completed";
    private const string Unlisted = "user.updated";
    private const string Sales = "user.custom_fields.Department == 'Sales'";

    private static readonly byte[] Example = Encoding.UTF8.GetBytes(
        """{"type":"course.completed","timestamp":"2026-03-01T09:30:00Z","user":{"id":"1","name":"Sample","email":""},"""
        + """ "data":{"id":3,"owner":"owner@example.com","holder":"Sample"}}""");

    private static readonly SubscriptionView View =
        new("customer-1", 1, "https://example.com/hook", false, true, 1, Phase.Idle, 0, 0, 0, null, null, "127.0.0.1:4053");

    [Theory]
    [InlineData(null, true, true)]
    [InlineData("{id: user.id, length: length(user.name)}", false, false)]
    [InlineData("{who: upper(user.name)}", true, false)]
    [InlineData("{who: data.holder}", true, false)]
    [InlineData("{to: user.email}", false, true)]
    [InlineData("{to: data.owner}", false, true)]
    [InlineData("{who: !(is_test()) && user.name}", true, false)]
    public void Names_and_addresses_are_found_in_whatever_form_the_body_has_them(string? transformation, bool name, bool email) =>
        Assert.Equal(
            new PersonalData(HasLearner: true, name, email),
            PersonalData.Find(WorkMeter.TransformationBudget, transformation, Example));

    [Fact]
    public async Task A_new_types_filter_is_tried_on_its_example_with_each_recent_learner_and_gets_no_warning()
    {
        var form = Adding(Course, Sales, "");

        var preview = await PreviewAsync(
            form, Recent(Lesson, "7", "Sales"), Recent(Lesson, "8", "Legal"), Recent(Lesson, "8", "Legal"));

        Assert.Contains("1 of 2 recent learners", preview.For(Course)!.Audience, StringComparison.Ordinal);
        Assert.Contains("1 of the last 3 events", preview.For(Lesson)!.Audience, StringComparison.Ordinal);
        Assert.Contains("name and an email address", preview.For(Course)!.Body, StringComparison.Ordinal);
        Assert.Contains("neither", preview.For(Lesson)!.Body, StringComparison.Ordinal);
        Assert.Empty(preview.Warnings);
    }

    [Fact]
    public void A_first_name_in_a_custom_field_counts_as_the_name()
    {
        var payload = """{"user":{"id":"1","name":"Sample Sampleson","custom_fields":{"first":"Sample"}},"title":"A Sample"}"""u8;

        Assert.True(PersonalData.Find(WorkMeter.TransformationBudget, "user.custom_fields", payload.ToArray())!.HasName);
        Assert.False(PersonalData.Find(WorkMeter.TransformationBudget, "{title: title}", payload.ToArray())!.HasName);
    }

    [Theory]
    [InlineData(Lesson)]
    [InlineData(Course)]
    public async Task A_name_that_is_sent_only_for_some_recent_learners_is_reported(string recentType)
    {
        var form = Adding(Course, "", $"{{name: {Sales} && user.name || null}}");

        var preview = await PreviewAsync(form, Recent(recentType, "8", "Legal"), Recent(recentType, "7", "Sales"));

        Assert.Contains("has the learner's name", preview.For(Course)!.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_filter_meets_only_the_recent_events_of_its_own_type()
    {
        var preview = await PreviewAsync(
            Adding(Course, "user.id == '8'", ""), Recent(Lesson, "7", "Sales"), Recent(Course, "8", "Legal"));

        Assert.Equal("7", Assert.Single(preview.For(Lesson)!.Filtered.Sent).Fields.UserId);
        Assert.Equal("8", Assert.Single(preview.For(Course)!.Filtered.Sent).Fields.UserId);
        Assert.Empty(preview.For(Lesson)!.Filtered.LeftOut.Concat(preview.For(Course)!.Filtered.LeftOut));
    }

    [Fact]
    public async Task A_copy_that_reads_a_score_is_told_that_only_lessons_have_one()
    {
        var preview = await PreviewAsync(Adding(Course, $"score_percent >= `80` && {Sales}", ""), Recent(Lesson, "8", "Legal"));

        Assert.Contains(preview.WarningsFor(Course, "filter"), text => text.Contains("Only lessons", StringComparison.Ordinal));
        Assert.Contains("1 of 1 recent learner", preview.For(Course)!.Audience, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_an_example_nothing_is_claimed_about_an_expression()
    {
        var preview = await PreviewAsync(Adding(Unlisted, "data.role == 'admin'", "{id: data.id}"), Recent(Lesson, "7", "Sales"));

        Assert.Contains("could not be tried", preview.For(Unlisted)!.Audience, StringComparison.Ordinal);
        Assert.Contains("could not be tried", preview.For(Unlisted)!.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_error_in_one_field_hides_no_warning_about_the_others_and_is_the_first_problem()
    {
        var form = Adding(Course, "user.id ==", "{id: user.id}");
        form.Tick(Unlisted, true);

        var preview = await PreviewAsync(form);

        Assert.Contains("could not tell", Assert.Single(preview.WarningsFor(null, "transformation")), StringComparison.Ordinal);
        Assert.Equal($"expressions.{Course}.filter", (await preview.FindProblemAsync(form, form.Types, default))?.Field);
        form.InputOf(Course).CopyFilter(Sales);
        Assert.Equal($"expressions.{Unlisted}.filter", (await preview.FindProblemAsync(form, form.Types, default))?.Field);
    }

    [Fact]
    public async Task An_untouched_shared_filter_gets_no_warning_but_a_new_copy_of_it_does()
    {
        const string branches = $"type != '{Lesson}' || score_percent >= `80` && {Sales}";
        var form = new SelectionForm(new TypeSelection([Course, Lesson], branches));
        form.Tick(Unlisted, true);
        form.InputOf(Unlisted).CopyFilter(branches);

        var preview = await PreviewAsync(form);

        Assert.Equal([Unlisted], preview.Warnings.Select(warning => warning.Type).Distinct());
    }

    private static SelectionForm Adding(string type, string filter, string transformation)
    {
        var form = new SelectionForm(new TypeSelection(null, Sales, "{id: user.id}"));
        form.Tick(type, true);
        form.InputOf(type).CopyFilter(filter);
        form.InputOf(type).CopyTransformation(transformation);
        return form;
    }

    private static RecentEvent Recent(string type, string id, string department)
    {
        var user = new { id, name = $"Learner {id}", email = "", custom_fields = new { Department = department } };
        var payload = JsonSerializer.SerializeToUtf8Bytes<object>(
            type == Lesson ? new { user, lesson = new { id = "1", title = "Safety" } } : new { type, user });
        return new RecentEvent($"event-{id}", payload, EventFields.FromPayload(payload));
    }

    private async Task<SelectionPreview> PreviewAsync(SelectionForm form, params RecentEvent[] recent)
    {
        var services = shared.Node.Services;
        var policy = services.GetRequiredService<DeliveryPolicy>() with { FindExample = type => type == Course ? Example : null };
        var scheduler = services.GetRequiredService<TransformationScheduler>();
        var preview = new SelectionPreview(View, policy, scheduler, new SelectionReview(scheduler, policy)) { Recent = recent };
        await preview.UpdateAsync(form, form.Types, default);
        return preview;
    }
}
